package trial

import (
	"cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// Advice returns the sentences, each with a leading space, that end a violation which may only break a default promise.
func Advice(run *history.Run, v anomaly.Violation) string {
	if v.Known != "" {
		return ""
	}
	return cmp.Or(unsignaledAdvice(run, v), survivalAdvice(run, v)) + sharedLoadAdvice(run, v)
}

// sharedLoadAdvice is for a check that has failed after a load at several nodes, of which some may not share their writes.
func sharedLoadAdvice(run *history.Run, v anomaly.Violation) string {
	for _, o := range v.Witness {
		if check, driven := driverrun.Of(o); driven && check.Shared {
			return " The load ran at several nodes. If only the leader may take it, " + policy.LeaderOnly.Step(run.Manifest) + "."
		}
	}
	return ""
}
