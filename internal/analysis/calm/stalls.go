package calm

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// stallShare is the inverse of the share of an outage for which the harness may have stalled. Shorter stalls explain nothing.
const stallShare = 10

// Stalled returns for how long the harness itself did not run during an outage, or 0 if that is too short to explain it.
func Stalled(run *history.Run, outage service.Span) (stalled time.Duration) {
	for _, e := range run.Events {
		if e.Type == history.Stall {
			stalled += max(outage.Within(service.Span{From: e.Time - e.Took, To: e.Time}).Length(), 0)
		}
	}
	if stalled*stallShare < outage.Length() {
		return 0
	}
	return stalled
}

// WithoutStalls returns a copy of the run whose windows are not divided by the stalls of the harness.
func WithoutStalls(run *history.Run) *history.Run {
	steady := *run
	steady.Events = xslices.Filter(run.Events, func(e history.Event) bool { return e.Type != history.Stall })
	return &steady
}
