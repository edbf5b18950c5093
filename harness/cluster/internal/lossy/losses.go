package lossy

import (
	"slices"

	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// This file describes what a power loss has discarded.

const (
	// maxPending limits the unsynced writes that a Content remembers. Beyond it, the older half is forgotten.
	maxPending = 4096
	// maxLosses limits the sentences about one power loss.
	maxLosses = 20
)

// A write is one or several adjacent writes that no sync has covered.
type write struct {
	from, to int64
	epoch    int64
	caller   string
}

// A loss sums up the writes of one caller to one file.
type loss struct {
	caller        string
	written, lost int64
}

// remember adds an unsynced write.
func (c *Content) remember(from, to int64, caller string) {
	if n := len(c.pending); n > 0 && c.pending[n-1] == (write{c.pending[n-1].from, from, c.epoch, caller}) {
		c.pending[n-1].to = to
		return
	}
	if len(c.pending) == maxPending {
		c.pending = slices.Delete(c.pending, 0, maxPending/2)
	}
	c.pending = append(c.pending, write{from, to, c.epoch, caller})
}

// forgetFlushed removes the writes that a flush has made durable.
func (c *Content) forgetFlushed(f *Flush) {
	if !c.hasDropped { // otherwise an earlier flush may have failed to write them
		c.pending = slices.DeleteFunc(c.pending, func(w write) bool { return w.epoch <= f.epoch && f.from <= w.from && w.to <= f.to })
	}
}

// flushSpared makes the writes durable that a power loss must keep.
func (c *Content) flushSpared() {
	for _, w := range slices.Clone(c.pending) {
		if c.meter.keepsChangesOf(w.caller) {
			c.BeginFlush(w.from, w.to).Finish()
		}
	}
}

// lastSpared returns the number of the last change of a name that a power loss must keep, if that is after kept.
func (d *Disk) lastSpared(kept int64) int64 {
	last := kept
	for _, c := range d.journal.changes {
		if c.number > kept && d.meter.keepsChangesOf(c.caller) {
			last = c.number
		}
	}
	return last
}

// keepsChangesOf reports whether a power loss must keep the unsynced changes of a caller.
func (m *Meter) keepsChangesOf(caller string) bool {
	return m.Spares != nil && m.Spares(caller)
}

// sumUpLosses finds the writes that were in the lost sectors, which are sorted, or beyond the durable length.
func (c *Content) sumUpLosses(sectors []int64) {
	c.losses, c.lostResize = nil, len(c.resizes) > 0
	for _, w := range c.pending {
		durable := min(w.to, max(c.synced, w.from))
		lost := w.to - durable
		for i, _ := slices.BinarySearch(sectors, w.from/sector); i < len(sectors) && sectors[i]*sector < durable; i++ {
			lost += min((sectors[i]+1)*sector, durable) - max(sectors[i]*sector, w.from)
		}
		if lost == 0 {
			continue
		}
		i := slices.IndexFunc(c.losses, func(l loss) bool { return l.caller == w.caller })
		if i < 0 {
			i = len(c.losses)
			c.losses = append(c.losses, loss{caller: w.caller})
		}
		c.losses[i].written += w.to - w.from
		c.losses[i].lost += lost
	}
	c.pending = nil
}

// Losses describes what the last call of Lose has discarded of the file with that name.
func (c *Content) Losses(name string) (sentences []string) {
	for _, l := range c.losses {
		sentences = append(sentences, marks.LostWrites(name, l.caller, l.written, l.lost))
	}
	if c.lostResize {
		sentences = append(sentences, marks.UndoneChange(name+": change of length", ""))
	}
	return sentences
}

// CurrentCaller returns the code that makes the present call, such as "main.save (main.go:12)", or "" if that is unknown.
func (m *Meter) CurrentCaller() string {
	if m.Caller == nil {
		return ""
	}
	return m.Caller()
}

// SetLost records the sentences about a power loss.
func (m *Meter) SetLost(sentences []string) {
	if more := len(sentences) - maxLosses; more > 0 {
		sentences = append(sentences[:maxLosses], "and "+plural.Count(more, "more change"))
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lost = sentences
}

// Lost returns the sentences about the last power loss.
func (m *Meter) Lost() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lost
}

// Lost describes what the last power loss has discarded.
func (d *Disk) Lost() []string { return d.meter.Lost() }

// SetTrace sets [Meter.Caller] and [Meter.Spares]. It must be called before the disk is used.
func (d *Disk) SetTrace(caller func() string, spares func(caller string) bool) {
	d.meter.Caller, d.meter.Spares = caller, spares
}
