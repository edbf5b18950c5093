package checker

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/guarantees"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Unexpected names everything in the result that contradicts the claim: the title of each kind of
// violation that the claim does not admit, and then each broken guarantee, as in `the guarantee
// "monotonic reads" is broken`. It is empty unless the result is NotAsClaimed.
func (r Result) Unexpected(claim history.Claim) (names []string) {
	if r.AsClaimed != NotAsClaimed {
		return nil
	}
	for _, v := range r.Violations {
		if !admits(claim, v) && !slices.Contains(names, v.Title()) {
			names = append(names, v.Title())
		}
	}
	hasExceptions := len(claim.Allow)+len(claim.Forbid) > 0
	for _, g := range r.Guarantees {
		if g.Verdict == guarantees.Broken && (!hasExceptions || !r.brokenOnlyByAllowed(claim, g.Guarantee)) {
			names = append(names, fmt.Sprintf("the guarantee %q is broken", g.Guarantee))
		}
	}
	return names
}
