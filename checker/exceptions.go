package checker

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// foundDirectly are the anomalies of transactions that are reported whatever else is found.
var foundDirectly = []anomaly.Name{
	anomaly.G1a, anomaly.G1b, anomaly.DirtyUpdate, anomaly.Internal, anomaly.LostUpdate,
	anomaly.IncompatibleOrder, anomaly.DuplicateElements, anomaly.PhantomRead,
}

// hiddenCycle explains why transactions may have a forbidden anomaly, although none was reported. One cycle can hide
// another, so only a proven level rules a cycle out.
func (r *Result) hiddenCycle(name anomaly.Name) string {
	refutes := func(level string) bool { return policy.Refutes(name, level) }
	searched := slices.Contains(foundDirectly, name) && r.Verdict != Unknown && r.KeysUnknown == 0
	if t := r.Transactions; t != nil && refutes(history.StrictSerializable) && !searched && !slices.ContainsFunc(t.Held, refutes) {
		return fmt.Sprintf("The check could neither find nor rule out %s, which is forbidden.", name)
	}
	return ""
}

// hiddenByAllowed explains why transactions may have more anomalies than the allowed ones that were reported.
func (r *Result) hiddenByAllowed(claim policy.Policy) string {
	t := r.Transactions
	if t == nil || !claim.HasExceptions() {
		return ""
	}
	claimed := claim.Levels()
	if claim.Linearizable() {
		claimed = []string{history.StrictSerializable}
	}
	for _, open := range t.Open {
		if slices.ContainsFunc(claimed, func(level string) bool { return policy.Implies(level, open) }) {
			return fmt.Sprintf("The check could not decide %s, so the allowed anomalies may not be the only ones.", open)
		}
	}
	return ""
}
