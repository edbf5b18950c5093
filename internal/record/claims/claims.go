// Package claims answers the questions about a claim that both the harness and the checker have.
package claims

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Find returns the claim's first guarantee with the given name, such as history.LosesAtMost.
func Find(claim history.Claim, name string) (history.Guarantee, bool) {
	for _, text := range claim.Guarantees {
		if g, err := history.ParseGuarantee(text); err == nil && g.Name == name {
			return g, true
		}
	}
	return history.Guarantee{}, false
}

// Has reports whether the claim has any of the named guarantees, with or without a bound.
func Has(claim history.Claim, names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, found := Find(claim, name)
		return found
	})
}

// BoundsLoss reports whether the claim has a guarantee that says which updates may be lost.
func BoundsLoss(claim history.Claim) bool {
	return Has(claim, history.LastWriterWins, history.AddWins, history.LosesAtMost)
}
