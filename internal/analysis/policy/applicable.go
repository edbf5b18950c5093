package policy

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// Refusal returns why histories of a model cannot show one of the policy's guarantees, or "" if they can.
func (p Policy) Refusal(g guarantee.Guarantee, model *modeltable.Model) string {
	switch {
	case g.Name == history.Linearizable && model.Has(history.Transact) && len(p.Levels()) > 0:
		return "linearizability applies to single operations, not transactions"
	case g.Needs&guarantee.LongFault != 0 && model.Has(history.Acquire):
		return "a lock that is not granted may be held"
	}
	return model.Refusal(g.Rules)
}

// Narrow returns the claim of one workload without the guarantees that its model cannot show. It keeps them if the claim
// would otherwise turn into linearizability.
func Narrow(claim history.Claim, model *modeltable.Model) history.Claim {
	whole, narrow := Of(claim), claim
	narrow.Guarantees = slices.DeleteFunc(slices.Clone(claim.Guarantees), func(text string) bool {
		g, _ := guarantee.Parse(text)
		return whole.Refusal(g, model) != ""
	})
	if rest := Of(narrow); whole.HasConsistency() && !rest.HasConsistency() && !rest.ExpectsSome() {
		return claim
	}
	return narrow
}
