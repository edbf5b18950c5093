// Package service measures how a system served: when its nodes answered, which keys kept failing, and how far each
// replica lagged. The checker, the comparisons and the pages take all such figures from here.
//
// Every operation of a history is evidence, whether a client of the workload or an observer sent it. A time in which no
// request went to a node is unmeasured, and counts neither as service nor as an outage.
//
// # Recovery
//
// A [Ledger] says, for each node and each kind of request, whether it was served, not served or not observed. It, the
// pacer and the checker classify an operation only by opclass.RequestOf. [Ledger.Lapses] decides whether a system has
// recovered, both for the trial's waits and for the verdict. Clients and drivers each fill a ledger during the trial,
// and the checker builds the same from the history. The trial's recovery.Nodes adds whether a node is up.
//
// Other questions have rules of their own: [Record.Recovered] measures how long a recovery took, the pacer decides when
// a failover has happened, and the shrinker whether a smaller run can still show a failure to recover. Package failover
// finds in a record's figures the faults under which no node took over.
package service

import (
	"cmp"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// DefaultInterval is the time between two observations of a node's reads, and between two of its updates.
	DefaultInterval = 200 * time.Millisecond
	// observedShare is the part of the rate that those observations may take.
	observedShare = 0.15
	// ageDivisor lets a state that has lasted for some time be observed only once in that time divided by it.
	ageDivisor = 25
)

// Interval returns the time between two observations in a trial with so many serving nodes. The rate is in operations
// per second, and unlimited unless it is positive.
func Interval(rate float64, nodes int) time.Duration {
	if rate <= 0 {
		return DefaultInterval
	}
	const classes = 2 // reads and updates
	observations := float64(classes * nodes)
	seconds := observations / (observedShare * rate)
	return max(DefaultInterval, time.Duration(seconds*float64(time.Second)))
}

// Pause returns the time until the next observation of an outage or a lag that has lasted for the given time. It grows,
// so that a long one costs few operations and is still measured to within 4 %.
func Pause(interval, lasted time.Duration) time.Duration { return max(interval, lasted/ageDivisor) }

// silence returns for how long a failing node or key may go without a request before that time is unmeasured.
func silence(interval, lasted time.Duration) time.Duration { return max(2*interval, lasted/2) }

// A Span is a part of a run.
type Span struct{ From, To time.Duration }

// Length returns the span's duration. It is not positive if the span is empty.
func (s Span) Length() time.Duration { return s.To - s.From }

// Contains reports whether the time is in the span.
func (s Span) Contains(t time.Duration) bool { return s.From <= t && t < s.To }

// Within returns the part of the span that is in the other one.
func (s Span) Within(other Span) Span { return Span{max(s.From, other.From), min(s.To, other.To)} }

// compareStarts orders spans by their beginnings.
func compareStarts(a, b Span) int { return cmp.Compare(a.From, b.From) }

// compareSpans orders spans by their beginnings, and then by their ends.
func compareSpans(a, b Span) int { return cmp.Or(compareStarts(a, b), cmp.Compare(a.To, b.To)) }

func total(spans []Span) time.Duration { return xslices.Sum(spans, Span.Length) }

// extend adds a span to the end of a list, and joins it with the last one if they touch.
func extend(spans []Span, next Span) []Span {
	switch last := len(spans) - 1; {
	case next.Length() <= 0:
	case last >= 0 && spans[last].To >= next.From:
		spans[last].To = max(spans[last].To, next.To)
	default:
		spans = append(spans, next)
	}
	return spans
}

// LoadEnd returns when the last operation of the ordinary load was over. The healthy phase and the final reads come later.
func LoadEnd(run *history.Run) (end time.Duration) {
	later := min(run.PhaseBegins(history.Healthy), run.PhaseBegins(history.Settling), run.PhaseBegins(history.Final))
	for o := range run.History.Each() {
		if o.Invoke < later {
			end = max(end, o.Invoke+1, o.Complete)
		}
	}
	return min(end, later)
}

// intervalOf returns the Interval of a run in which clients went through so many nodes.
func intervalOf(run *history.Run, nodes int) time.Duration {
	rate := run.Manifest.RatePerSecond
	if count, begin, _, end := run.History.Span(); rate == 0 && end > begin {
		rate = float64(count) / (end - begin).Seconds()
	}
	return Interval(rate, cmp.Or(nodes, 1))
}
