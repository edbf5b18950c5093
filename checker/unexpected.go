package checker

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Unexpected names what broke the required promises: the title of each kind of violation, the earliest
// first, and then each broken guarantee, as in `the guarantee "monotonic reads" is broken`. It is empty
// unless the result is NotAsClaimed. The claim is for [Result.PromisesFor].
func (r Result) Unexpected(claim history.Claim) (names []string) {
	var ofGuarantees []string
	for _, p := range r.PromisesFor(claim).required(Broken) {
		names = xslices.Distinct(append(names, p.BrokenBy...))
		if p.Named && len(p.BrokenBy) == 0 {
			ofGuarantees = append(ofGuarantees, claims.IsBroken(p.Name))
		}
	}
	byTime := xslices.Map(r.Violations, anomaly.Violation.Title)
	slices.SortStableFunc(names, func(a, b string) int { return slices.Index(byTime, a) - slices.Index(byTime, b) })
	return slices.Concat(names, ofGuarantees)
}

// Shows reports whether the result has a violation with this name, even if the claim allows it.
func (r Result) Shows(name anomaly.Name) bool {
	return slices.ContainsFunc(r.Violations, func(v anomaly.Violation) bool { return v.Anomaly == name })
}
