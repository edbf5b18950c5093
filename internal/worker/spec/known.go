package spec

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// unknownEvents returns a note for each event in the target's known findings that no fault of the catalog causes.
// That is no error, because another program may define the fault, and such an entry can hide nothing.
func (c Catalog) unknownEvents(target harness.Target) (notes []string) {
	const format = "%q in the known finding %q is not the name of a fault, so the entry accepts nothing"
	kinds := []identity.Kind{identity.Restart}
	for _, family := range history.Families {
		kinds = append(kinds, identity.KindOf(family.Name))
	}
	for _, family := range c.FamiliesOf(target) {
		kinds = append(kinds, identity.KindOf(family.Name))
	}
	for _, finding := range policy.Of(target.Claim).Known() {
		for _, need := range finding.Needs {
			if !slices.Contains(kinds, need.General()) {
				notes = append(notes, fmt.Sprintf(format, need, finding.Text))
			}
		}
	}
	return notes
}
