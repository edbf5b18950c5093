package checker

import (
	"cmp"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/claims"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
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
	promises := append(r.recordedGuarantees(compiled), held(claims.Consistent, 0, ""), held(claims.TestedEnough, 0, ""))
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
func (r Result) recordedGuarantees(claim policy.Policy) Promises {
	promises := r.guaranteed(claim, r.Guarantees)
	for i, p := range promises {
		if p.Status == Broken && r.AsClaimed != NotAsClaimed || p.Status == NotChecked && r.AsClaimed == AsClaimed {
			promises[i].Required = false
		}
	}
	return promises
}
