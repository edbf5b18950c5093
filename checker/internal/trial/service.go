package trial

import (
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
)

// Operations must succeed between the faults if there are at least minFaults, spread over minSpan.
const (
	minFaults = 3
	minSpan   = 10 * time.Second
)

// tooLittleService explains why too few operations succeeded for the run to count. It returns "" if
// enough did. A low overall share is acceptable if the system served before and between the faults,
// because clients fail quickly while it is down.
func tooLittleService(run *history.Run, s statistics.Statistics) string {
	faults, between, span := servedBetweenFaults(run)
	before := s.Before.Availability()
	switch {
	case float64(s.OK) < enoughShare*float64(s.Operations) && (between < enough || before < 0.5):
		return fmt.Sprintf("Only %d of %d operations succeeded, less than %.0f %%. Check the client errors and the node logs.", s.OK, s.Operations, 100*enoughShare)
	case s.Before.Operations >= few && before < enoughShare:
		return fmt.Sprintf("Only %d of %d operations succeeded before any fault; make the readiness check wait until the system can serve requests.", s.Before.OK, s.Before.Operations)
	case faults >= minFaults && span >= minSpan && between == 0 && s.During.Operations >= few:
		return fmt.Sprintf("No operation succeeded between the first and the last of %d faults; the system needs more time between faults to recover (--interval, Schedule.Interval).", faults)
	}
	return ""
}

// servedBetweenFaults counts the injected faults, and the operations that were invoked between the
// first and the last one and answered. It also returns the time between those two faults.
func servedBetweenFaults(run *history.Run) (faults, answered int, span time.Duration) {
	injects := eventsOf(run, history.Inject)
	if len(injects) == 0 {
		return 0, 0, 0
	}
	first, last := injects[0], injects[len(injects)-1]
	for o := range run.History.Each() {
		if o.Invoke >= first.Time && o.Invoke < last.Time && o.Answered() {
			answered++
		}
	}
	return len(injects), answered, last.Time - first.Time
}
