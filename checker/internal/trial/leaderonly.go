package trial

import (
	"fmt"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
)

// leaderOnlyAdvice returns a sentence that suggests declaring that only the leader serves, if just one
// of several nodes answered before the faults. Otherwise it returns "".
func leaderOnlyAdvice(run *history.Run) string {
	only := service.LedgerOf(run, run.PhaseBegins(history.Faults)).OnlyServer()
	if only == "" {
		return ""
	}
	setting := "leader-only: true (Target.LeaderOnly)"
	if run.Manifest.OfSystem {
		setting = "System.LeaderOnly"
	}
	return fmt.Sprintf("Only %s answered even before the faults; if only the leader serves, set %s.", only, setting)
}
