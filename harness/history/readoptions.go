package history

import (
	"errors"
	"fmt"
	"io"
	"unsafe"
)

// ErrMemoryLimit is the cause of an error from reading a history that needs more memory than allowed.
var ErrMemoryLimit = errors.New("the history does not fit in the memory limit")

// ReadOptions control how much memory a history takes when it is read.
type ReadOptions struct {
	// MemoryBytes limits the estimated size of the operations; 0 means no limit.
	MemoryBytes uint64
	// Pack allows a large history of registers to be stored in History.Packed.
	Pack bool
	// LeaveSteps makes ReadRun leave the replica logs on disk if it packs the history. Each node's slice in
	// Run.Steps is then nil, and [Run.StepsOf] reads the steps.
	LeaveSteps bool
}

// Packs reports whether a history file of this size is worth packing.
func (o ReadOptions) Packs(size int64) bool {
	return o.Pack && (size > PackAbove || o.MemoryBytes > 0 && uint64(size) > o.MemoryBytes/4)
}

// ReadHistory is like the function ReadHistory. It packs the operations if o.Pack is set, r is an io.Seeker, all of them are
// operations of registers, and no two were invoked at the same moment.
func (o ReadOptions) ReadHistory(r io.Reader) (History, error) {
	if seeker, ok := r.(io.Seeker); ok && o.Pack {
		h, err := o.readHistory(r, &Packed{byName: map[string]*packedKey{}})
		if !errors.Is(err, errNotPacked) {
			return h, err
		}
		if _, err := seeker.Seek(0, io.SeekStart); err != nil {
			return History{}, err
		}
	}
	return o.readHistory(r, nil)
}

// limited returns pairs.add, which fails once the records so far exceed the memory limit.
func (o ReadOptions) limited(pairs *pairing) func(*record) error {
	if o.MemoryBytes == 0 {
		return pairs.add
	}
	var used uint64
	return func(r *record) error {
		used += pairs.memory(r)
		if used > o.MemoryBytes {
			return fmt.Errorf("%w of %d MiB", ErrMemoryLimit, o.MemoryBytes>>20)
		}
		return pairs.add(r)
	}
}

// memory estimates the bytes that a record adds to the history.
func (p *pairing) memory(r *record) uint64 {
	const packedEvent, packedEntry = 12, 256
	if p.packed == nil {
		// An operation has two records, and exists twice while finish joins the chunks.
		size := int(unsafe.Sizeof(Operation{})) + 8*r.Value.Len() + len(r.Kind) + len(r.Key) + len(r.Node) + len(r.Error)
		if r.Value.other != nil {
			size += len(*r.Value.other)
		}
		return uint64(size)
	}
	size := packedEvent
	if p.packed.byName[r.Key] == nil {
		size += packedEntry + len(r.Key)
	}
	if _, known := p.packed.errors.numbers[r.Error]; r.Error != "" && !known {
		size += packedEntry + len(r.Error)
	}
	if _, known := p.packed.nodes.numbers[r.Node]; r.Node != "" && !known {
		size += packedEntry + len(r.Node)
	}
	if r.Type == "invoke" && len(p.free) == 0 { // It needs a new place among the open operations.
		size += packedEntry
	}
	return uint64(size)
}
