package keylife

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// rewriteTime is how soon a node must store a value again for its removal to count as part of a rewrite.
const rewriteTime = 100 * time.Millisecond

// A file has the copies of the followed keys that one file holds.
type file struct {
	name    string
	removed bool
	copies  []fileCopy
	// begun is the last write at the file's start, and filled the first one since then that had keys or elements.
	begun, filled *Event
	opaque        bool
}

type fileCopy struct {
	*match
	from, to int64
	step     *step // that stored it; nil if it was found after a fault
}

func copyOf(m *match, at *step) fileCopy {
	offset := m.record.first().Offset
	return fileCopy{m, offset + int64(m.extent.from), offset + int64(m.extent.to), at}
}

func (f *file) has(item Item) bool {
	return !f.removed && slices.ContainsFunc(f.copies, func(c fileCopy) bool { return c.Item == item })
}

// cut removes and returns the copies that overlap a range.
func (f *file) cut(from, to int64) []fileCopy {
	overlaps := func(c fileCopy) bool { return c.from < to && from < c.to }
	gone := xslices.Filter(f.copies, overlaps)
	f.copies = slices.DeleteFunc(f.copies, overlaps)
	return gone
}

func (n *node) file(e *Event) *file {
	f := n.byObject[e.Object]
	if f == nil {
		f = &file{name: e.Name}
		n.byObject[e.Object] = f
		n.files = append(n.files, f)
	}
	return f
}

func (s *story) changeFile(n *node, e *Event) {
	const end = 1 << 62
	f := n.file(e)
	switch e.Kind {
	case Write:
		gone := f.cut(e.Offset, e.Offset+e.Size)
		s.write(n, f, e)
		s.drop(n, f, e, gone, "overwritten")
	case Truncate:
		s.drop(n, f, e, f.cut(e.Offset, end), fmt.Sprintf("truncated to %d bytes", e.Offset))
	case Remove:
		n.files = slices.DeleteFunc(n.files, func(other *file) bool { return other == f })
		s.drop(n, f, e, f.cut(0, end), e.Text)
		f.removed = true
	case Rename:
		f.name = e.Name
		for _, c := range f.copies {
			if c.step != nil && !strings.Contains(c.step.place, " → ") {
				c.step.place += " → " + e.Name
			}
		}
	case Sync:
		for _, c := range f.copies {
			switch {
			case c.step == nil || c.step.syncedAt > 0 || c.to <= e.Offset || c.to-e.Offset > e.Size:
			case c.step.time > e.Began:
				c.step.missedSync = e.Time
			default:
				c.step.syncedAt = e.Time
			}
		}
	case Read:
		for _, m := range e.matches {
			at := s.add(e, readBack, m)
			at.hidden = !s.concerns(m, e) && m.Value != noValue && (!m.final || s.writes.refused[m.Item])
			at.minor = !s.concerns(m, e)
			n.sources[m.Item] = at
		}
	}
}

// concerns reports whether a match in a file is a followed value, or may be a tombstone.
func (s *story) concerns(m *match, e *Event) bool {
	return s.query.follows(m.Item) || m.Value == noValue && (s.deleted(m.Item, e.Time) || len(s.query.Items) == 0)
}

func (s *story) write(n *node, f *file, e *Event) {
	if e.Offset == 0 {
		f.begun, f.filled, f.opaque = e, nil, false
	}
	if r := e.record; r != nil && r.first() == e {
		f.opaque = f.opaque || r.opacity() != ""
		if f.filled == nil && (r.readable || len(r.keys) > 0) {
			f.filled = e
		}
	}
	f.removed = f.removed || e.Unlinked
	for _, m := range e.matches {
		at := s.add(e, stored, m)
		f.copies = append(f.copies, copyOf(m, at))
		previous, hasPrevious := n.lastStored[m.Key]
		followsOurs := hasPrevious && s.query.follows(previous) && !s.writes.collects
		at.minor = !s.concerns(m, e)
		at.hidden = at.minor && m.Value != noValue && !(followsOurs && m.final && !s.writes.refused[m.Item])
		if f.removed {
			at.remark("the file has been deleted or replaced")
			at.notable = !at.minor
		}
		s.hideRewrites(n, m.Item, e.Time)
		if m.Value == noValue && s.witnessDeleted(e.Time) {
			n.lastStored[m.Key] = m.Item
		}
		s.show(n, m.Item)
		if !m.final || s.writes.refused[m.Item] {
			continue
		}
		returns := previous.Value == noValue && at.outdated && e.matches[len(e.matches)-1] == m
		if (followsOurs || s.query.follows(m.Item)) && (returns || s.writes.older(m.Item, previous)) {
			s.regress(n, at, previous)
			n.era++
		}
		n.lastStored[m.Key] = m.Item
	}
}

// hideRewrites hides the drops that a node has just made up for, by storing the same value or a later one.
func (s *story) hideRewrites(n *node, stored Item, at time.Duration) {
	for item, steps := range n.drops {
		if (item == stored || s.writes.replaces(stored, item)) && at-steps[0].time <= rewriteTime {
			for _, drop := range steps {
				drop.hidden = true
			}
		}
	}
}

// drop adds the steps for the copies that a node has removed from a file.
func (s *story) drop(n *node, f *file, e *Event, gone []fileCopy, how string) {
	for _, c := range s.distinct(gone, e) {
		if f.removed || slices.ContainsFunc(n.files, func(other *file) bool { return other.name == f.name && other.has(c.Item) }) {
			continue
		}
		at := s.add(e, dropped, nil)
		at.place = f.name + " " + how
		s.describeRest(n, at, c.Item)
		n.drops[c.Item] = []*step{at}
		if at.notable {
			n.drops[c.Item] = append(n.drops[c.Item], s.omissions(n, c)...)
		}
	}
}

// distinct returns the last copy of each item that the table is about.
func (s *story) distinct(copies []fileCopy, e *Event) (kept []fileCopy) {
	for _, c := range slices.Backward(copies) {
		if s.concerns(c.match, e) && !slices.ContainsFunc(kept, func(other fileCopy) bool { return other.Item == c.Item }) {
			kept = append(kept, c)
		}
	}
	return kept
}

// describeRest says what a node's files have left of a key, after a step has removed an item from one of them.
func (s *story) describeRest(n *node, at *step, item Item) {
	at.items = []Item{item}
	var newest *match
	var holder, unreadable string
	for _, f := range n.files {
		if f.has(item) {
			at.remark("still in " + f.name)
			at.minor = at.verb == dropped
			return
		}
		if f.opaque {
			unreadable = f.name
		}
		for _, c := range f.copies {
			if slices.Contains(c.record.doubtful, item) && c.Value == noValue {
				unreadable = f.name
			}
			if c.Key != item.Key || s.writes.collects || f.removed || s.writes.refused[c.Item] {
				continue
			}
			if newest == nil || s.writes.times[c.Item].From >= s.writes.times[newest.Item].From {
				newest, holder = c.match, f.name
			}
		}
	}
	if newest != nil {
		at.remark(holder + " has " + newest.String())
		at.match = newest
	}
	replaced := newest != nil && (s.writes.replaces(newest.Item, item) || newest.Value == noValue && s.witnessDeleted(at.time))
	otherTombstone := item.Value == noValue && len(s.query.Items) > 0 && !s.witnessDeleted(at.time)
	switch {
	case replaced || otherTombstone || s.writes.refused[item]:
		at.minor = true
	case unreadable != "":
		at.remark(unreadable + " is opaque, and may have it")
	default:
		at.remark("no other copy found on its disk")
		at.notable = true
		if at.verb == lost || item.Value == noValue {
			n.era++
		}
	}
}

// omissions adds steps for the last files with other keys that a node has written anew since it stored a copy.
func (s *story) omissions(n *node, c fileCopy) (steps []*step) {
	const most = 2
	for _, f := range slices.Backward(n.files) {
		if f.filled == nil || f.begun == nil || f.begun.Time <= c.record.first().Time || len(steps) == most {
			continue
		}
		if keys := f.filled.record.keys; len(keys) > 0 && keys[0].implied() { // it has room for one key only
			continue
		}
		at := s.add(f.filled, leftOut, nil)
		at.items, at.place, at.pinned = []Item{c.Item}, "not found in the new "+f.name, true
		at.match = &match{record: f.filled.record}
		steps = append(steps, at)
	}
	return steps
}

// damage replaces a node's files by those that have survived a fault.
func (s *story) damage(n *node, e *Event) {
	before, known := n.files, n.byObject
	n.files, n.byObject = nil, map[any]*file{}
	for _, survivor := range n.survivors {
		f := n.file(survivor)
		f.opaque = survivor.record != nil && survivor.record.opacity() != ""
		for _, m := range survivor.matches {
			f.copies = append(f.copies, copyOf(m, nil))
		}
		if old := known[survivor.Object]; old != nil {
			f.reconcile(old, survivor.data)
		}
	}
	n.survivors = nil
	if n.stop != nil {
		n.stop.place = e.Text
	}
	for _, old := range before {
		for _, c := range s.distinct(old.copies, e) {
			if slices.ContainsFunc(n.files, func(f *file) bool { return f.name == old.name && f.has(c.Item) }) {
				continue
			}
			at := s.add(e, lost, nil)
			at.place = "from " + old.name + ", by " + e.Text
			if c.step != nil {
				c.step.pinned = true
			}
			s.describeRest(n, at, c.Item)
		}
	}
}

// reconcile keeps the copies from before a fault whose bytes are intact, and removes those that are torn.
func (f *file) reconcile(old *file, contents []byte) {
	for _, c := range old.copies {
		f.copies = slices.DeleteFunc(f.copies, func(found fileCopy) bool { return found.Item == c.Item && found.from == c.from })
	}
	for _, c := range old.copies {
		if c.to <= int64(len(contents)) && slices.Equal(contents[c.from:c.to], c.record.data[c.extent.from:c.extent.to]) {
			f.copies = append(f.copies, c)
		}
	}
}
