package measure

import (
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
)

// A StaleCurve counts pairs of an acknowledged update and a later read of the same object, by the time between the two.
// Element i has the times from StaleAge(i-1) up to StaleAge(i).
type StaleCurve [18]struct{ Stale, Pairs int }

// StaleAge returns the upper limit of an element of a StaleCurve.
func StaleAge(i int) time.Duration { return time.Millisecond << i }

// Add adds the pairs of another curve.
func (c *StaleCurve) Add(other StaleCurve) {
	for i := range c {
		c[i].Stale += other[i].Stale
		c[i].Pairs += other[i].Pairs
	}
}

// staleCurve returns the curve of the reads during the span.
func (d *data) staleCurve(span Span) (curve StaleCurve) {
	reads := d.sampleReads(func(read *account.Read) bool {
		return showsGaps(read) && span.Contains(read.Op.Invoke) && span.Contains(read.Op.Complete)
	})
	for _, read := range reads {
		element := func(u *account.Update) int {
			return sort.Search(len(curve)-1, func(i int) bool { return read.Op.Invoke-u.Complete < StaleAge(i) })
		}
		for _, u := range read.Object.Updates {
			if u.Owed(read.Op.Invoke) {
				curve[element(u)].Pairs++
			}
		}
		for _, u := range read.Lacks(history.Never).Updates {
			curve[element(u)].Stale++
		}
	}
	return curve
}
