package trial

import (
	"fmt"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
)

// leaderOnlyAdvice returns a sentence that suggests declaring that only the leader serves, if just one
// of several nodes answered before the faults. Otherwise it returns "".
func leaderOnlyAdvice(run *history.Run) string {
	if run.Manifest.LeaderOnly {
		return ""
	}
	faults := run.PhaseBegins(history.Faults)
	asked, only := map[string]bool{}, ""
	for o := range run.History.Each() {
		if o.Complete >= faults || kvop.IsLocal(o.Kind) {
			continue
		}
		asked[o.Node] = true
		if o.Answered() {
			if only != "" && only != o.Node {
				return ""
			}
			only = o.Node
		}
	}
	if only == "" || len(asked) < 2 {
		return ""
	}
	setting := "leader-only: true (Target.LeaderOnly)"
	if run.Manifest.OfSystem {
		setting = "System.LeaderOnly"
	}
	return fmt.Sprintf("Only %s answered even before the faults; if only the leader serves, set %s.", only, setting)
}
