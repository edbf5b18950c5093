package lossy

import (
	"errors"
	"io"
	"iter"
	"maps"
	"math"
	"slices"
)

// End is an offset beyond the end of every file.
const End = math.MaxInt64 / block * block

// A Flush writes the dirty pages in a range of a file to the disk.
//
// It covers only what was dirty when it began. Linux tags those pages first and writes no others, so
// that a busy writer cannot keep a sync from finishing (tag_pages_for_writeback in mm/page-writeback.c).
type Flush struct {
	content  *Content
	epoch    int64 // it covers the changes of this epoch and earlier ones
	from, to int64 // multiples of block
	length   int64 // of the file when it began
	// saved has what it writes to the sectors that have changed again since it began.
	saved map[int64][]byte
}

// BeginFlush starts to flush the pages that a range touches, and the calls of Resize so far. A Flush
// that is never finished has no effect.
func (c *Content) BeginFlush(from, to int64) *Flush {
	pages := spanOf(from, to)
	f := &Flush{content: c, epoch: c.epoch, from: pages.start * block, to: pages.end * block, length: c.length}
	c.epoch++
	c.flushes = append(c.flushes, f)
	return f
}

func (f *Flush) covers(i int64, s stale) bool {
	return !s.dropped && s.epoch <= f.epoch && f.from <= i*sector && i*sector < f.to
}

// allocates reports whether it writes a block for the first time, which changes the file's metadata.
func (f *Flush) allocates() bool {
	for i, s := range f.content.staleIn(f.from, f.to) {
		if s.fresh && f.covers(i, s) {
			return true
		}
	}
	return false
}

// end reports whether the Flush was still running. A power loss ends all of them.
func (f *Flush) end() bool {
	c := f.content
	i := slices.Index(c.flushes, f)
	if i >= 0 {
		c.flushes = slices.Delete(c.flushes, i, i+1)
	}
	return i >= 0
}

// Finish makes the data durable, and the length as far as it takes to read them.
func (f *Flush) Finish() {
	if !f.end() {
		return
	}
	c := f.content
	c.commitResizes(f.epoch)
	large := len(c.stale) > 4*bulk/sector
	for i, s := range c.staleIn(f.from, f.to) {
		if was, saved := f.saved[i]; saved {
			s.was, s.fresh = was, false
			c.stale[i] = s
		} else if f.covers(i, s) {
			delete(c.stale, i)
		} else {
			continue
		}
		for _, other := range c.flushes {
			if other.epoch < f.epoch { // it must not replace the sector with older data
				delete(other.saved, i)
			}
		}
	}
	if f.from < min(f.to, f.length) {
		c.synced = max(c.synced, min(f.to, f.length))
	}
	c.forgetDurableGrowths()
	if c.synced == c.length && len(c.resizes) == 0 {
		c.namesBefore = 0
	}
	if len(c.stale) == 0 {
		c.arena, c.hasDropped = c.arena[:0], false
		if large { // maps do not shrink, and each sync iterates over this one
			c.stale = map[int64]stale{}
		}
	}
	c.forgetFlushed(f)
}

// fail marks the pages clean without writing them, except those that have been written to again.
func (f *Flush) fail() {
	if !f.end() {
		return
	}
	c, dirty := f.content, map[int64]bool{}
	for i, s := range c.staleIn(f.from, f.to) {
		if !s.dropped && s.epoch > f.epoch {
			dirty[i*sector/block] = true
		}
	}
	for i, s := range c.staleIn(f.from, f.to) {
		if !dirty[i*sector/block] {
			s.dropped, c.hasDropped = true, true
			c.stale[i] = s
		}
	}
}

// staleIn yields the stale sectors that a range touches, in no particular order. The caller may change
// or delete the sector that it is given.
func (c *Content) staleIn(from, to int64) iter.Seq2[int64, stale] {
	return func(yield func(int64, stale) bool) {
		if (to-from)/sector < int64(len(c.stale)) {
			for i := from / sector; i*sector < to; i++ {
				if s, found := c.stale[i]; found && !yield(i, s) {
					return
				}
			}
			return
		}
		for i, s := range c.stale {
			if i >= from/sector && i*sector < to && !yield(i, s) {
				return
			}
		}
	}
}

// preserve saves what running flushes have to write from a range that is about to change.
func (c *Content) preserve(from, to int64) error {
	if len(c.flushes) == 0 {
		return nil
	}
	for i, s := range c.staleIn(from, to) {
		for _, f := range c.flushes {
			if !f.covers(i, s) {
				continue
			}
			data := make([]byte, sector)
			if _, err := c.store.ReadAt(data, i*sector); err != nil && !errors.Is(err, io.EOF) {
				return err
			}
			if f.saved == nil {
				f.saved = map[int64][]byte{}
			}
			f.saved[i] = trimZeros(data)
		}
		s.epoch = c.epoch
		c.stale[i] = s
	}
	return nil
}

// commitResizes makes the changes of length up to an epoch durable: what they cut off cannot come back.
func (c *Content) commitResizes(epoch int64) {
	for ; len(c.resizes) > 0 && c.resizes[0].epoch <= epoch; c.resizes = c.resizes[1:] {
		r := c.resizes[0]
		cut := func(i int64, data []byte) []byte { return data[:min(max(r.intact-i*sector, 0), int64(len(data)))] }
		for i, s := range c.staleIn(r.intact, End) {
			s.was = cut(i, s.was)
			c.stale[i] = s
		}
		for _, f := range c.flushes {
			if f.epoch >= r.epoch {
				continue
			}
			f.length = min(f.length, r.intact)
			for i, data := range f.saved {
				f.saved[i] = cut(i, data)
			}
		}
		c.synced, c.syncedGeneration = r.length, r.generation
	}
}

// evict removes the dropped pages that choose selects from the cache, so that reads return what the disk
// has. The length stays as it is. The other pages stay cached until the power fails.
func (c *Content) evict(choose func() bool) error {
	if !c.hasDropped {
		return nil
	}
	page, chosen := int64(-1), false
	for _, i := range slices.Sorted(maps.Keys(c.stale)) {
		s := c.stale[i]
		if !s.dropped || s.pinned {
			continue
		}
		if i*sector/block != page {
			page, chosen = i*sector/block, choose()
		}
		// The durable contents are still needed if a power loss can undo a truncation.
		if !chosen || len(s.was) > 0 && (i+1)*sector > c.intact() {
			s.pinned = true
			c.stale[i] = s
			continue
		}
		was := c.scratch(int(min(max(c.length-i*sector, 0), sector)))
		copy(was, s.was)
		if len(was) > 0 {
			if _, err := c.store.WriteAt(was, i*sector); err != nil {
				return err
			}
		}
		delete(c.stale, i)
	}
	return nil
}

// intact returns an offset before which no unsynced call of Resize has affected the file.
func (c *Content) intact() int64 {
	intact := int64(End)
	for _, r := range c.resizes {
		intact = min(intact, r.intact)
	}
	return intact
}
