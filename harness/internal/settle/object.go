package settle

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// maxDistinct is how many of a key's first values are compared to find out whether values repeat.
const maxDistinct = 32

// An object is what the updates of one key oblige a final read to show.
type object struct {
	// custom means that the workload's own updates have changed it, so only writes applies.
	custom bool

	// A set, log or list must show all of its acknowledged elements.
	elements []int64

	// A register must show one of the writes that no acknowledged one began after.
	writes       []write
	acknowledged bool
	latest       time.Duration // the last invocation of an acknowledged write
	first        []int64       // the first values
	repeats      bool

	// A counter must be within these bounds.
	counts      bool
	least, most int64

	// A queue must yield each acknowledged element, unless a dequeue of unknown outcome took it.
	queued map[int64]int // acknowledged enqueues minus dequeues
	unsure int
}

// A value is what an update stored. If it is not known, a read may show anything.
type value struct {
	number int64
	known  bool
	absent bool // the update removed the key's value
}

func lastOf(values []int64) value {
	if len(values) == 0 {
		return value{}
	}
	return value{number: values[len(values)-1], known: true}
}

type write struct {
	value
	complete time.Duration // history.Never if the outcome is unknown
}

// apply takes note of an update of a built-in kind that did not fail.
func (b *object) apply(o *history.Operation) {
	input := leaves(o.Input)
	last, acknowledged := lastOf(input), o.Outcome == history.OK
	switch o.Kind {
	case history.Write:
		b.overwrite(o, last)
	case history.Delete:
		b.overwrite(o, value{absent: true})
	case history.CompareAndSet:
		if acknowledged && len(input) == 2 && !b.repeats {
			b.writes = slices.DeleteFunc(b.writes, func(w write) bool { return w.value == lastOf(input[:1]) })
		}
		b.overwrite(o, last)
	case history.Add, history.Append:
		if acknowledged && last.known {
			b.elements = append(b.elements, last.number)
		}
	case history.Enqueue:
		if acknowledged {
			b.count(last.number, 1)
		}
	case history.Increment:
		b.counts = true
		if acknowledged || last.number < 0 {
			b.least += last.number
		}
		if acknowledged || last.number > 0 {
			b.most += last.number
		}
	}
}

// update takes note of an update of one of the workload's own kinds.
func (b *object) update(o *history.Operation, v value) {
	b.custom = true
	b.overwrite(o, v)
}

func (b *object) overwrite(o *history.Operation, v value) {
	if v.known && len(b.first) < maxDistinct {
		b.repeats = b.repeats || slices.Contains(b.first, v.number)
		b.first = append(b.first, v.number)
	}
	if o.Outcome != history.OK {
		b.writes = append(b.writes, write{v, history.Never})
		return
	}
	b.acknowledged, b.latest = true, max(b.latest, o.Invoke)
	b.writes = slices.DeleteFunc(append(b.writes, write{v, o.Complete}), func(w write) bool { return w.complete < b.latest })
}

// saw takes note of a read. A write of unknown outcome that it returned had taken effect by then.
func (b *object) saw(v value, at time.Duration) {
	for i, w := range b.writes {
		if v.known && w.value == v && !b.repeats {
			b.writes[i].complete = min(w.complete, at)
		}
	}
}

func (b *object) dequeue(o *history.Operation) {
	if o.Outcome != history.OK {
		b.unsure++
	} else if element := lastOf(leaves(o.Output)); element.known {
		b.count(element.number, -1)
	}
}

func (b *object) count(element int64, change int) {
	if b.queued == nil {
		b.queued = map[int64]int{}
	}
	if b.queued[element] += change; b.queued[element] == 0 {
		delete(b.queued, element)
	}
}

// undelivered returns how many acknowledged elements of a queue nobody can have taken.
func (b *object) undelivered() int64 {
	missing := -b.unsure
	for _, count := range b.queued {
		missing += max(count, 0)
	}
	return int64(max(missing, 0))
}

// showsWrite reports whether the values of a read include a write that may be the last one.
func (b *object) showsWrite(values []int64) bool {
	return !b.acknowledged || slices.ContainsFunc(b.writes, func(w write) bool {
		if w.absent {
			return len(values) == 0
		}
		return !w.known || slices.Contains(values, w.number)
	})
}

// maxCustomValues limits the values that a customValues remembers.
const maxCustomValues = 10_000

// customValues learns whether reads of the workload's own kinds return what its updates store, as
// those of a register, a map or a list do. The last value in an update's input is taken to be the
// one that it stores.
type customValues struct {
	stored         map[int64]bool
	repeats        map[history.Kind]bool // kinds whose values are not new, such as a removal
	reads, echoing int                   // that returned anything; that returned a stored value
}

// written returns the value that an update stores.
func (c *customValues) written(o *history.Operation) value {
	if c.stored == nil {
		c.stored, c.repeats = map[int64]bool{}, map[history.Kind]bool{}
	}
	v := lastOf(leaves(o.Input))
	if v.known && c.stored[v.number] {
		c.repeats[o.Kind] = true
	}
	if c.repeats[o.Kind] {
		return value{}
	}
	if v.known && len(c.stored) < maxCustomValues {
		c.stored[v.number] = true
	}
	return v
}

func (c *customValues) read(values []int64) {
	if len(values) == 0 || len(c.stored) == maxCustomValues {
		return
	}
	c.reads++
	if slices.ContainsFunc(values, func(v int64) bool { return c.stored[v] }) {
		c.echoing++
	}
}

// areShown reports whether at least half of the reads that returned anything showed a stored value.
func (c *customValues) areShown() bool { return 2*c.echoing >= c.reads }
