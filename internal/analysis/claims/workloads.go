package claims

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
)

// Validate is like history.Claim.Validate, but also refuses a claim for a workload that is neither
// built in nor one of the custom ones.
func Validate(claim history.Claim, custom ...string) error {
	known := slices.Clone(custom)
	for _, row := range workloadtable.All {
		known = append(known, row.Name)
	}
	slices.Sort(known)
	for _, name := range slices.Sorted(maps.Keys(claim.Workloads)) {
		if !slices.Contains(known, name) {
			return fmt.Errorf("unknown workload %q (available: %s)", name, strings.Join(slices.Compact(known), ", "))
		}
	}
	return claim.Validate()
}
