package harness

import (
	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// Summary describes a result in about 20 lines, as the command does: PASS, FAIL or INCONCLUSIVE with the
// reason, one violation with its witness and cause, what was not tested, and where the run is.
func Summary(run *history.Run, result checker.Result) string { return summary.Of(run, result).String() }
