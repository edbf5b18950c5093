package checker

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/weaker"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// withdrawForcedLosses turns the violations that would fail the run into gaps, if the kill of a dependency that was only to be
// stopped explains them. The findings are those of r.Guarantees.
func (r *Result) withdrawForcedLosses(run *history.Run, claim policy.Policy, findings []weaker.Finding) (gap string) {
	if len(run.Manifest.DependencyRoles) == 0 {
		return ""
	}
	explained := func(v anomaly.Violation) bool {
		reason := trial.LostByDependency(run, v)
		gap = cmp.Or(gap, reason)
		return reason != ""
	}
	r.Violations = slices.DeleteFunc(r.Violations, func(v anomaly.Violation) bool { return !claim.AllowsViolation(v) && explained(v) })
	for i, f := range findings {
		if f.Violation != nil && f.Violation.Known == "" && explained(*f.Violation) || f.Broken && f.Violation == nil && gap != "" {
			findings[i] = weaker.Finding{Undecided: gap}
			r.Guarantees[i] = guarantees.Result{Guarantee: r.Guarantees[i].Guarantee, Verdict: guarantees.Unknown, Reason: gap}
		}
	}
	if gap != "" && len(r.Violations) == 0 {
		r.Verdict = Unknown
	}
	return gap
}
