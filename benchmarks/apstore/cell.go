package main

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"time"
)

// A cell is the unit of replication. The row of a register has one cell, that of a set one for
// each element, and that of a counter one for each process that has incremented it.
type cell struct {
	Key     string    `json:"k"`
	Column  string    `json:"c,omitempty"`
	Value   string    `json:"v,omitempty"`
	Deleted bool      `json:"d,omitempty"`
	Time    timestamp `json:"t"`
	Writer  string    `json:"w"`
}

// A timestamp is a reading of a hybrid clock: milliseconds, followed by a logical counter.
type timestamp int64

const logicalBits = 16

func timestampOf(t time.Time) timestamp {
	return timestamp(t.UnixMilli() << logicalBits)
}

func (c cell) supersedes(old cell) bool {
	if c.Time != old.Time || enabled == noTieBreak {
		return c.Time > old.Time
	}
	return c.Writer > old.Writer
}

const buckets = 64

// A digest has the XOR of the hashes of the cells in each bucket.
type digest [buckets]uint64

func (c cell) bucket() uint32 {
	return crc32.ChecksumIEEE([]byte(c.Key+"/"+c.Column)) % buckets
}

// toggle adds c to the digest, or removes it if it was added before.
func (d *digest) toggle(c cell) {
	text := fmt.Appendf(nil, "%q %q", c.Key, c.Column)
	if enabled != digestNoVersion {
		text = fmt.Appendf(text, " %d %s", c.Time, c.Writer)
	}
	sum := sha256.Sum256(text)
	d[c.bucket()] ^= binary.BigEndian.Uint64(sum[:])
}
