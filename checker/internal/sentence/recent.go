package sentence

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

// withoutOldFaults leaves out the first events, if their faults were over before the given time, and a later fault was too. A
// sentence can name none of those, and a long history may have thousands of them, and of sentences.
func withoutOldFaults(events []history.Event, before time.Duration) []history.Event {
	var open []int // the numbers of the faults in force
	// No fault is in force before these two events, and one has ended between them.
	earlier, later := 0, 0
	for i := range events {
		e := &events[i]
		switch {
		case e.Time >= before, e.Type == history.Crash && e.Mode != marks.Restarted:
			return events[earlier:]
		case e.Type == history.Inject && !e.Of().Instant:
			open = append(open, e.Fault)
		case e.Type == history.Heal:
			healed := slices.Index(open, e.Fault)
			if healed < 0 {
				continue
			}
			open = slices.Delete(open, healed, healed+1)
			if len(open) == 0 && (later == 0 || e.Time > events[later-1].Time) {
				earlier = later
				later = i + 1
			}
		}
	}
	return events[earlier:]
}
