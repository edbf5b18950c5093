// Package lossy models a disk that loses unsynced data when the power fails, and that can return
// errors, fill up and corrupt files.
//
// Files are stored as processes see them. Alongside, in memory, is what it takes to reduce them to
// what is durable: a [Content] has the old sectors of a file that changed since its last sync, and a
// [Disk] has a journal of the changes of names. Package fusedisk serves a Disk to real processes, and
// the sim world serves one to simulated processes.
package lossy

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/internal/worlds"
)

const (
	sector = worlds.Sector
	bulk   = 256 * sector // the most bytes that are read at once
)

// A Store holds the bytes that processes see, as an *os.File does.
type Store interface {
	io.ReaderAt
	io.WriterAt
	Truncate(size int64) error
}

// A SparseStore is a Store that saves a Content from reading preallocated space.
type SparseStore interface {
	Store
	// Extent returns an offset from which the store holds only zeros.
	Extent() int64
}

// A Content is what a file holds, and what the disk has of it. It must not be used
// concurrently.
type Content struct {
	store   Store
	meter   *Meter
	length  int64           // as processes see it
	synced  int64           // the length on the disk
	stale   map[int64]stale // the sectors that the disk has otherwise, by number
	resizes []resize        // the changes of length since the last sync, one for each epoch
	growths []growth
	layout  layout
	// generation counts the calls of Resize, and syncedGeneration those that are durable.
	generation, syncedGeneration int64
	// epoch is the number of flushes that have begun. It orders changes relative to them.
	epoch      int64
	flushes    []*Flush // those that are running
	hasDropped bool     // some stale sectors may be dropped
	// namesBefore is how many changes of names preceded the last unsynced change of length.
	namesBefore int64
	// buffer and arena are the memory of scratch and retain.
	buffer, arena []byte

	pending []write
	// losses and lostResize describe the last call of Lose.
	losses     []loss
	lostResize bool
}

// A resize summarizes calls of Resize.
type resize struct {
	length int64 // set by the last call
	intact int64 // none of the calls affected the bytes before this offset
	epoch  int64
	// generation is that of the Content after the last call.
	generation int64
}

type stale struct {
	was []byte // what the disk has there, without zeros at the end
	// dropped: a sync has failed, and as with Linux, the next one does not try again.
	dropped bool
	pinned  bool  // it is dropped, and will not be evicted
	fresh   bool  // its block has never been written to the disk
	epoch   int64 // of the last change
}

// NewContent is of a store of that length, all of which the disk has. Writes and lost
// bytes are counted in meter.
func NewContent(store Store, length int64, meter *Meter) *Content {
	return &Content{store: store, meter: meter, length: length, synced: length, stale: map[int64]stale{}, layout: denseLayout(length)}
}

// Len is the length that processes see.
func (c *Content) Len() int64 { return c.length }

// Synced reports whether the disk has all of it.
func (c *Content) Synced() bool {
	return len(c.stale) == 0 && c.length == c.synced && len(c.resizes) == 0
}

// extent returns an offset from which the file holds only zeros.
func (c *Content) extent() int64 {
	if sparse, ok := c.store.(SparseStore); ok {
		return min(sparse.Extent(), c.length)
	}
	return c.length
}

// touch records the durable contents of a range that is about to change. If it changes to zeros,
// sectors that already hold zeros are not recorded.
func (c *Content) touch(from, to int64, zeros bool) error {
	c.retry(from, to)
	if err := c.preserve(from, to); err != nil {
		return err
	}
	extent := min(c.extent(), c.synced)
	if zeros {
		to = min(to, extent)
	}
	var ahead []byte // what has been read, starting at sector i
	for i := from / sector; i*sector < to; i++ {
		known, changed := c.stale[i]
		if !changed && len(ahead) == 0 && i*sector < extent {
			end := min((to+sector-1)/sector*sector, extent, i*sector+bulk)
			ahead = c.scratch(int(end - i*sector))
			if _, err := c.store.ReadAt(ahead, i*sector); err != nil && !errors.Is(err, io.EOF) {
				return err
			}
		}
		was := ahead[:min(len(ahead), sector)]
		ahead = ahead[len(was):]
		fresh := !zeros && !c.layout.written.has(i*sector/block)
		if changed {
			c.stale[i] = stale{was: known.was, fresh: fresh || known.fresh, epoch: c.epoch}
		} else if was = trimZeros(was); len(was) > 0 || !zeros {
			c.stale[i] = stale{was: c.retain(was), fresh: fresh, epoch: c.epoch}
		}
	}
	if !zeros && from < to {
		c.layout.write(spanOf(from, to))
	}
	return nil
}

// retry makes the next sync write the dropped sectors of the pages that a range touches.
func (c *Content) retry(from, to int64) {
	if !c.hasDropped || from >= to {
		return
	}
	for i, s := range c.staleIn(from/block*block, blocksIn(to)*block) {
		if s.dropped {
			c.stale[i] = stale{was: s.was, fresh: s.fresh, epoch: c.epoch}
		}
	}
}

// scratch returns n zero bytes, which are valid until the next call.
func (c *Content) scratch(n int) []byte {
	c.buffer = slices.Grow(c.buffer[:0], n)[:n]
	clear(c.buffer)
	return c.buffer
}

// retain returns a copy of p that is valid until the next complete sync.
func (c *Content) retain(p []byte) []byte {
	if len(p) > cap(c.arena)-len(c.arena) {
		c.arena = make([]byte, 0, min(max(2*cap(c.arena), sector), bulk))
	}
	c.arena = append(c.arena, p...)
	return c.arena[len(c.arena)-len(p):]
}

// trimZeros returns p without the zeros at its end.
func trimZeros(p []byte) []byte {
	for len(p) >= 8 && binary.NativeEndian.Uint64(p[len(p)-8:]) == 0 {
		p = p[:len(p)-8]
	}
	return bytes.TrimRight(p, "\x00")
}

// Resize cuts the file off, or adds zeros, which is no change to a sector of zeros.
func (c *Content) Resize(length int64) error {
	if length <= c.length { // this also frees what was reserved beyond the end
		c.layout.free(spanOf(blocksIn(length)*block, End))
	}
	if length == c.length {
		return nil
	}
	if err := c.touch(length, c.length, true); err != nil {
		return err
	}
	if err := c.store.Truncate(length); err != nil {
		return err
	}
	intact := min(length, c.length)
	if last := len(c.resizes) - 1; last >= 0 && c.resizes[last].epoch == c.epoch {
		intact, c.resizes = min(intact, c.resizes[last].intact), c.resizes[:last]
	}
	c.generation++
	c.resizes, c.length = append(c.resizes, resize{length: length, intact: intact, epoch: c.epoch, generation: c.generation}), length
	c.namesBefore = c.meter.NameChanges()
	c.meter.Wrote(0)
	return nil
}

// WriteAt writes as that of an *os.File does.
func (c *Content) WriteAt(p []byte, at int64) (int, error) {
	if err := c.touch(at, at+int64(len(p)), false); err != nil {
		return 0, err
	}
	n, err := c.store.WriteAt(p, at)
	if end := at + int64(n); end > c.length {
		c.length, c.namesBefore = end, c.meter.NameChanges()
		c.grew()
	}
	if n > 0 {
		c.meter.Wrote(n)
		c.remember(at, at+int64(n), c.meter.CurrentCaller())
	}
	return n, err
}

// Sync tells that the disk has everything, but for what was dropped.
func (c *Content) Sync() { c.BeginFlush(0, End).Finish() }

// Lose reduces the file to what the disk has after a power loss. It calls keep to decide
// which pending changes of length are kept, and once for each changed sector that can be.
// keptNames is how many of the Meter's NameChanges the disk keeps.
//
// As in a file system with a journal, a change of length is atomic, comes after earlier changes of
// names, and comes before data that is written beyond it. So a truncation never leaves holes in the
// old data, and old data never mixes with what was written in its place after the truncation.
func (c *Content) Lose(keep func() bool, keptNames int64) error {
	c.flushSpared()
	keepable := (c.length + sector - 1) / sector // sectors from here on cannot be kept
	lengthMayChange := c.namesBefore <= keptNames
	if !lengthMayChange {
		keepable = c.synced / sector
	}
	if len(c.resizes) > 0 && lengthMayChange && keep() {
		c.commitResizes(c.epoch)
	}
	keepable = min(keepable, c.intact()/sector)
	longest := c.length
	if length, chosen := c.chooseGrowth(keep, keptNames); chosen {
		c.synced, longest, keepable = length, length, (length+sector-1)/sector
	}
	lost := slices.DeleteFunc(slices.Sorted(maps.Keys(c.stale)), func(i int64) bool {
		kept := i < keepable && keep()
		if kept {
			c.synced = max(c.synced, min((i+1)*sector, longest))
		} else {
			c.meter.Add(worlds.DiskActivity{BytesDropped: min(max(c.length-i*sector, 0), sector)})
		}
		return kept
	})
	c.sumUpLosses(lost)
	for _, i := range lost {
		if i*sector >= c.synced {
			break
		}
		was := c.scratch(sector)
		if copy(was, c.stale[i].was) > 0 {
			c.layout.write(spanOf(i*sector, (i+1)*sector))
		}
		if _, err := c.store.WriteAt(was, i*sector); err != nil {
			return err
		}
	}
	if c.synced < c.length {
		c.layout.free(spanOf(blocksIn(c.synced)*block, End))
	}
	c.length, c.resizes, c.namesBefore, c.flushes, c.hasDropped = c.synced, nil, 0, nil, false
	c.growths, c.syncedGeneration = nil, c.generation
	clear(c.stale)
	return c.store.Truncate(c.synced)
}
