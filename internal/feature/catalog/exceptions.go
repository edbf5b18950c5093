package catalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

var plain = strings.NewReplacer("single-item", "single", "nonadjacent-item", "nonadjacent", "-", " ", "_", " ", ":", "")

// ResolveAnomalies returns the names in each anomaly's own spelling. It also accepts Elle's, such as
// :lost-update, and the custom anomalies of the workloads.
func ResolveAnomalies(names []string, workloads ...harness.Workload) ([]string, error) {
	known := slices.Clone(anomaly.All)
	for _, workload := range workloads {
		if own, ok := workload.(harness.OwnAnomalies); ok {
			known = append(known, own.Anomalies()...)
		}
	}
	available := xslices.Map(known, func(name anomaly.Name) string { return string(name) })
	var resolved []string
	for _, name := range names {
		i := slices.IndexFunc(available, func(other string) bool {
			return plain.Replace(strings.ToLower(other)) == plain.Replace(strings.ToLower(strings.TrimSpace(name)))
		})
		if i < 0 {
			return nil, fmt.Errorf("unknown anomaly %q (available: %s)", name, strings.Join(available, ", "))
		}
		resolved = append(resolved, available[i])
	}
	return resolved, nil
}

// WithExceptions returns the claim with the resolved names added. They override the claim's own exceptions
// for the same anomalies.
func WithExceptions(claim history.Claim, allow, forbid []string) history.Claim {
	if len(allow)+len(forbid) == 0 {
		return claim
	}
	overridden := func(name string) bool { return slices.Contains(allow, name) || slices.Contains(forbid, name) }
	claim.Allow = append(slices.DeleteFunc(slices.Clone(claim.Allow), overridden), allow...)
	claim.Forbid = append(slices.DeleteFunc(slices.Clone(claim.Forbid), overridden), forbid...)
	return claim
}
