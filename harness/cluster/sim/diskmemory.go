package sim

import (
	"bytes"
	"io"
	"slices"
)

// chunkSize bounds what a growing file copies, so that a large one never exists twice.
const chunkSize = 256 << 10

// A memory implements lossy.Store.
type memory struct {
	chunks [][]byte // all but the last have chunkSize bytes
	size   int64
}

func (m *memory) ReadAt(p []byte, at int64) (n int, err error) {
	if at >= m.size {
		return 0, io.EOF
	}
	for n < len(p) && at+int64(n) < m.size {
		n += copy(p[n:], m.from(at+int64(n)))
	}
	return n, nil
}

func (m *memory) WriteAt(p []byte, at int64) (n int, err error) {
	err = m.Truncate(max(at+int64(len(p)), m.size))
	for n < len(p) {
		n += copy(m.from(at+int64(n)), p[n:])
	}
	return n, err
}

// from returns the bytes from an offset to the end of its chunk.
func (m *memory) from(at int64) []byte { return m.chunks[at/chunkSize][at%chunkSize:] }

func (m *memory) Truncate(size int64) error {
	count := int((size + chunkSize - 1) / chunkSize)
	m.chunks = slices.Delete(m.chunks, min(count, len(m.chunks)), len(m.chunks))
	for i := max(len(m.chunks)-1, 0); i < count; i++ {
		length := int(min(size-int64(i)*chunkSize, chunkSize))
		if i == len(m.chunks) {
			m.chunks = append(m.chunks, make([]byte, 0, min(i, 1)*chunkSize)) // only the first grows gradually
		}
		chunk := m.chunks[i]
		m.chunks[i] = append(chunk, make([]byte, max(length-len(chunk), 0))...)[:length]
	}
	m.size = size
	return nil
}

func (m *memory) clone() *memory {
	clone := &memory{size: m.size}
	for _, chunk := range m.chunks {
		clone.chunks = append(clone.chunks, bytes.Clone(chunk))
	}
	return clone
}
