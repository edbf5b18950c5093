package incident

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Clocks are faults that may have changed a clock.
type Clocks []Incident

// ClocksOf returns those among the events.
func ClocksOf(events []history.Event) Clocks {
	return xslices.Filter(Until(events, history.Never), func(f Incident) bool { return f.Clock != nil || f.Of().On == history.OnClocks })
}

// Spread returns how far apart the faults may have moved two readings of a clock between two times: the largest error
// forward plus the largest backward. A fault of unknown size may have moved them any distance.
func (c Clocks) Spread(from, to time.Duration) time.Duration {
	const unbounded = history.Never / 4
	var forward, backward float64
	for _, f := range c {
		switch {
		case f.Begin > to || f.End < from:
		case f.Clock == nil:
			return unbounded
		default:
			offset := float64(f.Clock.Offset)
			drifted := offset + f.Clock.Drift*float64(min(to, f.End)-f.Begin)
			forward, backward = max(forward, offset, drifted), max(backward, -offset, -drifted)
		}
	}
	return time.Duration(min(forward+backward, float64(unbounded)))
}

// ClockSettled returns when the last deadline has passed that a node computed from its wrong clock, if it was due by the end of
// the fault. For any other fault, it returns that end.
func (f Incident) ClockSettled() time.Duration {
	if f.Clock == nil || !f.Over() {
		return f.End
	}
	return f.End + Clocks{f}.Spread(f.Begin, f.End)
}
