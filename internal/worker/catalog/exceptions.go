package catalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// ResolveAnomalies returns the names in each anomaly's own spelling. It also accepts Elle's, such as
// :lost-update, and the custom anomalies of the workloads.
func ResolveAnomalies(names []string, workloads ...harness.Workload) ([]string, error) {
	known := slices.Concat(anomaly.All, ownAnomalies(workloads...))
	var resolved []string
	for _, text := range names {
		name, found := policy.FindAnomaly(text, known)
		if !found {
			available := xslices.Map(known, func(name anomaly.Name) string { return string(name) })
			return nil, fmt.Errorf("unknown anomaly %.80q (available: %s)", text, strings.Join(available, ", "))
		}
		resolved = append(resolved, string(name))
	}
	return resolved, nil
}

func ownAnomalies(workloads ...harness.Workload) (names []anomaly.Name) {
	for _, workload := range workloads {
		if own, ok := workload.(harness.OwnAnomalies); ok {
			names = append(names, own.Anomalies()...)
		}
	}
	return names
}

// ClaimFor returns the part of a claim that applies to a workload, in its usual spelling.
func ClaimFor(claim history.Claim, workload harness.Workload) history.Claim {
	return policy.Respell(claim.For(workload.Name()), ownAnomalies(workload))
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
