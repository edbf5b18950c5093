package checker

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
)

// checkWithoutAnswers returns the result of a trial whose client has made up answers, as the reason says. Only what
// does not depend on those can fail it, such as a crash.
func checkWithoutAnswers(run *history.Run, claim policy.Policy, model Model, reason string) Result {
	result := Result{Version: resultVersion, Verdict: Unknown, Model: model.name, Statistics: statistics.Measure(run)}
	result.judgeTrial(run, trial.Check(run))
	result.markKnown(run, claim, nil)
	result.Reason, result.Gaps, result.Uncovered = reason, []string{reason}, 0
	result.Violations = slices.DeleteFunc(foremost(result.Violations), func(v anomaly.Violation) bool { return promiseOf(run, claim, v) != claims.Healthy })
	if len(result.Violations) == 0 {
		result.Verdict = Unknown
	}
	result.Promises = Promises{
		{Name: claims.Consistent, Status: NotChecked, Required: true, Detail: reason},
		counted(claims.Healthy, len(run.Nodes()), "node", ""),
	}
	result.Promises.blame(run, claim, result.Violations)
	result.AsClaimed = result.Promises.Conformance()
	return result
}
