package checker

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/transactions"
	"github.com/rashomon-io/rashomon/harness/history"
)

// brokenOnlyByAllowed applies to linearizability, convergence and isolation levels, which anomalies refute.
// Other guarantees are checked on their own and have no exceptions.
func (r *Result) brokenOnlyByAllowed(claim history.Claim, guarantee string) bool {
	g, _ := history.ParseGuarantee(guarantee)
	if g.Name == history.Converges {
		return slices.Contains(claim.Allow, string(anomaly.Diverged))
	}
	found := false
	for _, v := range r.Violations {
		if g.Name == history.Linearizable || v.Anomaly == anomaly.CorruptRead || slices.Contains(history.Isolation, g.Name) && transactions.Refutes(v.Anomaly, g.Name) {
			if !admits(history.Claim{Allow: claim.Allow, Forbid: claim.Forbid}, v) {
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

// hiddenCycle explains why transactions may have a forbidden anomaly, although none was reported. One cycle can hide
// another, so only a proven level rules a cycle out.
func (r *Result) hiddenCycle(name anomaly.Name) string {
	refutes := func(level string) bool { return transactions.Refutes(name, level) }
	searched := slices.Contains(foundDirectly, name) && r.Verdict != Unknown && r.KeysUnknown == 0
	if t := r.Transactions; t != nil && refutes(history.StrictSerializable) && !searched && !slices.ContainsFunc(t.Held, refutes) {
		return fmt.Sprintf("The check could neither find nor rule out %s, which is forbidden.", name)
	}
	return ""
}

// hiddenByAllowed explains why transactions may have more anomalies than the allowed ones that were reported.
func (r *Result) hiddenByAllowed(claim history.Claim) string {
	t := r.Transactions
	if t == nil || len(claim.Allow)+len(claim.Forbid) == 0 {
		return ""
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
