package checker

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/guarantees/weaker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// PromisesFor returns r.Promises if they account for the verdict. They do not if an earlier release stored the
// result, or if a custom workload built it or changed its verdict. It then derives promises from the other
// fields, and uses the claim to find the violations that broke them.
func (r Result) PromisesFor(claim history.Claim) Promises {
	doubtfulPass := r.AsClaimed == AsClaimed && (r.Verdict == Unknown || r.Vacuous != "")
	if len(r.Promises) > 0 && r.Promises.Conformance() == cmp.Or(r.AsClaimed, Undecided) && !doubtfulPass {
		return r.Promises
	}
	compiled := policy.Of(claim)
	promises := append(r.recordedGuarantees(compiled), Promise{Name: claims.Consistent, Status: Held, Required: true}, Promise{Name: claims.TestedEnough, Status: Held, Required: true})
	promises.find(claims.TestedEnough).doubt(r.Vacuous)
	consistent := promises.find(claims.Consistent)
	passes := r.AsClaimed == AsClaimed && !doubtfulPass
	unexplained := promises.Conformance() == AsClaimed
	if !passes && (unexplained || r.Verdict == Unknown || r.Reason != "") {
		consistent.Status, consistent.Detail = NotChecked, r.Reason
	}
	if r.AsClaimed == NotAsClaimed {
		promises.blame(&history.Run{}, compiled, r.Violations)
		if promises.Conformance() != NotAsClaimed {
			consistent.refute()
		}
	}
	return promises
}

// recordedGuarantees returns a promise for each of r.Guarantees. Those that r.AsClaimed overrules are not required.
func (r Result) recordedGuarantees(claim policy.Policy) (promises Promises) {
	checksOthers := claim.ExpectsSome() || slices.ContainsFunc(r.Guarantees, func(g guarantees.Result) bool { return g.Verdict != guarantees.NotJudged })
	for _, recorded := range r.Guarantees {
		g, _ := guarantee.Parse(recorded.Guarantee)
		f := weaker.Recorded(string(recorded.Verdict), recorded.Reason)
		f.Violation, f.Detail = recorded.Violation, recorded.Detail
		f.Evidence = cmp.Or(recorded.Evidence, r.Statistics.OK, 1) // earlier releases did not count it
		p := r.promiseFrom(demands{}, claim, g, f)
		p.Unexercised = p.Unexercised || recorded.Unexercised
		p.Required = p.Required || f.Inapplicable != "" && !checksOthers
		if p.Status == Broken && r.AsClaimed != NotAsClaimed || p.Status == NotChecked && r.AsClaimed == AsClaimed {
			p.Required = false
			p.Unexercised = p.Status == NotChecked
		}
		promises = append(promises, p)
	}
	return promises
}
