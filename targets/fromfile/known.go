package fromfile

import (
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
)

// validateKnown returns an error for the first invalid known finding.
func validateKnown(known map[string]string) error {
	for _, text := range slices.Sorted(maps.Keys(known)) {
		if _, err := identity.KnownOf(history.Claim{Known: map[string]string{text: known[text]}}); err != nil {
			return &entryError{keys: []string{"claims", "known", text}, err: fmt.Errorf("claims: known: %w", err)}
		}
	}
	return nil
}
