package files

import (
	"bytes"
	"maps"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/worlds"
)

// scanSize is how much of a real file is compared at once.
const scanSize = 16 * blockSize

// A shadow is a copy of a file that can change through mapped memory, as of the last time that the
// changes were looked for. It is indexed by block number, and omits blocks that have always been zero.
type shadow map[int64]*[blockSize]byte

var zeroBlock [blockSize]byte

// block returns a block for reading.
func (s shadow) block(number int64) []byte {
	if block := s[number]; block != nil {
		return block[:]
	}
	return zeroBlock[:]
}

func (s shadow) read(p []byte, at int64) {
	for len(p) > 0 {
		count := copy(p, s.block(at / blockSize)[at%blockSize:])
		p, at = p[count:], at+int64(count)
	}
}

func (s shadow) write(p []byte, at int64) {
	for len(p) > 0 {
		block := s[at/blockSize]
		if block == nil {
			block = new([blockSize]byte)
			s[at/blockSize] = block
		}
		count := copy(block[at%blockSize:], p)
		p, at = p[count:], at+int64(count)
	}
}

// cut sets everything from length on to zero.
func (s shadow) cut(length int64) {
	maps.DeleteFunc(s, func(number int64, _ *[blockSize]byte) bool { return number*blockSize >= length })
	if last := s[length/blockSize]; last != nil {
		clear(last[length%blockSize:])
	}
}

// difference returns the shortest run of sectors outside of which p equals the start of a block.
func (s shadow) difference(number int64, p []byte) (from, to int) {
	known := s.block(number)[:len(p)]
	if bytes.Equal(p, known) {
		return 0, 0
	}
	same := func(at int) bool {
		end := min(at+worlds.Sector, len(p))
		return bytes.Equal(p[at:end], known[at:end])
	}
	for same(from) {
		from += worlds.Sector
	}
	last := (len(p) - 1) / worlds.Sector * worlds.Sector
	for same(last) {
		last -= worlds.Sector
	}
	return from, min(last+worlds.Sector, len(p))
}

// updateShadow copies a range of the real file to the shadow. Both ends are multiples of blockSize, or
// beyond the end of the file. It calls changing, in ascending order, before each part that differs.
//
// It skips the holes of the real file. Where those are depends on the host, but the calls and the
// allocations depend only on the contents.
func (b *backing) updateShadow(from, to int64, changing func(from, to int64) error) error {
	fd, err := b.descriptor()
	if err != nil {
		return err
	}
	for to = min(to, b.length); from < to; {
		data, err := unix.Seek(fd, from, unix.SEEK_DATA)
		if err == unix.ENXIO {
			return nil
		} else if err != nil {
			return b.hostFailure(err)
		}
		from = data / blockSize * blockSize
		if from >= to {
			return nil
		}
		chunk := b.node.disk.scan[:min(scanSize, to-from)]
		if _, err := b.readReal(chunk, from); err != nil {
			return err
		}
		if err := b.compare(chunk, from, changing); err != nil {
			return err
		}
		from += scanSize
	}
	return nil
}

// compare does the work of updateShadow for the contents p, which start at a block.
func (b *backing) compare(p []byte, at int64, changing func(from, to int64) error) error {
	for ; len(p) > 0; p, at = p[min(len(p), blockSize):], at+blockSize {
		from, to := b.shadow.difference(at/blockSize, p[:min(len(p), blockSize)])
		if from == to {
			continue
		}
		if err := changing(at+int64(from), at+int64(to)); err != nil {
			return err
		}
		b.shadow.write(p[from:to], at+int64(from))
	}
	return nil
}
