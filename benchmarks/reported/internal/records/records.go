// Package records frames byte strings with a length and a checksum, for files and connections.
package records

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
)

const (
	headerSize = 8
	maxSize    = 64 << 20
)

var errDamaged = errors.New("damaged record")

// Append appends a record, which must not be empty, to a buffer.
func Append(buffer, record []byte) []byte {
	buffer = binary.BigEndian.AppendUint32(buffer, uint32(len(record)))
	buffer = binary.BigEndian.AppendUint32(buffer, crc32.ChecksumIEEE(record))
	return append(buffer, record...)
}

// Read reads one record, and nothing beyond it.
func Read(r io.Reader) ([]byte, error) {
	var header [headerSize]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint32(header[:])
	if size == 0 || size > maxSize {
		return nil, errDamaged
	}
	record := make([]byte, size)
	if _, err := io.ReadFull(r, record); err != nil {
		return nil, err
	}
	if crc32.ChecksumIEEE(record) != binary.BigEndian.Uint32(header[4:]) {
		return nil, errDamaged
	}
	return record, nil
}

// Split returns the records up to the first damaged one, such as the tail that a power loss has torn.
func Split(data []byte) [][]byte {
	var all [][]byte
	for r := bytes.NewReader(data); ; {
		record, err := Read(r)
		if err != nil {
			return all
		}
		all = append(all, record)
	}
}
