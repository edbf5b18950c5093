package trial

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// stalls warns if the harness itself stood still, because that can look like a fault of the system.
func stalls(run *history.Run) []string {
	all := eventsOf(run, history.Stall)
	if len(all) == 0 {
		return nil
	}
	longest := slices.MaxFunc(all, func(a, b history.Event) int { return cmp.Compare(a.Took, b.Took) })
	text := fmt.Sprintf("The harness itself stalled for %s, until %s", timespan.InSeconds(longest.Took), timespan.InSeconds(longest.Time))
	if len(all) > 1 {
		text += fmt.Sprintf(", and had %s", sentence.Several(len(all)-1, "shorter stall"))
	}
	return []string{text + ". Timeouts and elections around then may be due to an overloaded machine."}
}
