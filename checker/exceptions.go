package checker

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/guarantees"
	"github.com/rashomon-io/rashomon/checker/internal/model"
	"github.com/rashomon-io/rashomon/checker/internal/transactions"
	"github.com/rashomon-io/rashomon/harness/history"
)

// conform sets r.AsClaimed, taking Claim.Allow and Claim.Forbid into account.
func (r *Result) conform(claim history.Claim) {
	if len(claim.Allow)+len(claim.Forbid) == 0 {
		r.AsClaimed = conformance(claim, r)
		return
	}
	excused := *r
	excused.Guarantees = slices.Clone(r.Guarantees)
	for i, g := range excused.Guarantees {
		if g.Verdict == guarantees.Broken && r.brokenOnlyByAllowed(claim, g.Guarantee) {
			excused.Guarantees[i].Verdict = guarantees.Holds
		}
	}
	if r.AsClaimed = conformance(claim, &excused); r.AsClaimed != AsClaimed {
		return
	}
	if doubt := r.hiddenAnomaly(claim); doubt != "" {
		r.leave(doubt)
		r.AsClaimed = Undecided
	}
}

// brokenOnlyByAllowed applies to linearizability and isolation levels, which anomalies refute.
// Other guarantees are checked on their own and have no exceptions.
func (r *Result) brokenOnlyByAllowed(claim history.Claim, guarantee string) bool {
	g, _ := history.ParseGuarantee(guarantee)
	found := false
	for _, v := range r.Violations {
		if g.Name == history.Linearizable || v.Anomaly == anomaly.CorruptRead || slices.Contains(history.Isolation, g.Name) && transactions.Refutes(v.Anomaly, g.Name) {
			if allowed, _ := model.Exception(claim, v.Anomaly); !allowed {
				return false
			}
			found = found || v.Anomaly != anomaly.CorruptRead || g.Name == history.Linearizable
		}
	}
	return found
}

// foundDirectly are the anomalies of transactions that are reported whatever else is found.
var foundDirectly = []anomaly.Name{
	anomaly.G1a, anomaly.G1b, anomaly.DirtyUpdate, anomaly.Internal, anomaly.LostUpdate,
	anomaly.IncompatibleOrder, anomaly.DuplicateElements, anomaly.PhantomRead,
}

// hiddenAnomaly explains why transactions may have an anomaly that the claim does not allow,
// although none was reported. One cycle can hide another, so only a proven level rules a cycle out.
func (r *Result) hiddenAnomaly(claim history.Claim) string {
	t := r.Transactions
	if t == nil {
		return ""
	}
	for _, text := range claim.Forbid {
		name := anomaly.Name(text)
		refutes := func(level string) bool { return transactions.Refutes(name, level) }
		searched := slices.Contains(foundDirectly, name) && r.Verdict != Unknown && r.KeysUnknown == 0
		if refutes(history.StrictSerializable) && !searched && !slices.ContainsFunc(t.Held, refutes) {
			return fmt.Sprintf("The check could neither find nor rule out %s, which is forbidden.", name)
		}
	}
	claimed := levelsOf(claim)
	if claim.Linearizable() {
		claimed = []string{history.StrictSerializable}
	}
	for _, open := range t.Open {
		if slices.ContainsFunc(claimed, func(level string) bool { return implies(level, open) }) {
			return fmt.Sprintf("The check could not decide %s, so the allowed anomalies may not be the only ones.", open)
		}
	}
	return ""
}

// implies reports whether every anomaly that refutes the weaker level also refutes the stronger one.
func implies(stronger, weaker string) bool {
	return !slices.ContainsFunc(anomaly.All, func(name anomaly.Name) bool {
		return transactions.Refutes(name, weaker) && !transactions.Refutes(name, stronger)
	})
}
