package settle

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
)

// A customObject follows a key that a workload's own kinds of operations update. Their meaning is unknown, so it
// assumes that a read should show one of the updates that no acknowledged one began after.
type customObject struct {
	writes       []write
	acknowledged bool
	latest       time.Duration // the last invocation of an acknowledged write
}

// A value is what an update stored. If it is not known, a read may show anything.
type value struct {
	number int64
	known  bool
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

func (b *customObject) update(o *history.Operation, v value) {
	if o.Outcome != history.OK {
		b.writes = append(b.writes, write{v, history.Never})
		return
	}
	b.acknowledged, b.latest = true, max(b.latest, o.Invoke)
	b.writes = slices.DeleteFunc(append(b.writes, write{v, o.Complete}), func(w write) bool { return w.complete < b.latest })
}

// showsWrite reports whether the values of a read include a write that may be the last one.
func (b *customObject) showsWrite(values []int64) bool {
	return !b.acknowledged || slices.ContainsFunc(b.writes, func(w write) bool {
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
	v := lastOf(account.Scalars(o.Input))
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
