package command

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

// exceptionFlags change a claim for single anomalies.
type exceptionFlags struct{ allow, forbid []string }

func (e *exceptionFlags) register(command *cobra.Command) {
	flags := command.Flags()
	flags.StringSliceVar(&e.allow, "allow", nil, `accept this `+"`anomaly`"+` even if the claim rules it out, such as G2-item or "stale read"; may be repeated`)
	flags.StringSliceVar(&e.forbid, "forbid", nil, "fail on this `anomaly` even if the claim allows it; may be repeated")
	group(flags, checkerFlags, "allow", "forbid")
}

func (e *exceptionFlags) given() bool { return len(e.allow)+len(e.forbid) > 0 }

// resolve replaces each name with the anomaly's own spelling. It also accepts Elle's, such as :lost-update.
func (e *exceptionFlags) resolve(workloads []harness.Workload) error {
	known := slices.Clone(anomaly.All)
	for _, workload := range workloads {
		if own, ok := workload.(harness.OwnAnomalies); ok {
			known = append(known, own.Anomalies()...)
		}
	}
	plain := strings.NewReplacer("single-item", "single", "nonadjacent-item", "nonadjacent", "-", " ", "_", " ", ":", "")
	for _, names := range [][]string{e.allow, e.forbid} {
		for i, name := range names {
			found := slices.IndexFunc(known, func(other anomaly.Name) bool {
				return plain.Replace(strings.ToLower(string(other))) == plain.Replace(strings.ToLower(strings.TrimSpace(name)))
			})
			if found < 0 {
				return fmt.Errorf("unknown anomaly %q (available: %s)", name, joinNames(known))
			}
			names[i] = string(known[found])
		}
	}
	return history.Claim{Allow: e.allow, Forbid: e.forbid}.Validate()
}

func joinNames(anomalies []anomaly.Name) string {
	names := make([]string, len(anomalies))
	for i, name := range anomalies {
		names[i] = string(name)
	}
	return strings.Join(names, ", ")
}

// apply returns the claim with these exceptions, which override its own for the same anomalies.
func (e *exceptionFlags) apply(claim history.Claim) history.Claim {
	if !e.given() {
		return claim
	}
	overridden := func(name string) bool { return slices.Contains(e.allow, name) || slices.Contains(e.forbid, name) }
	claim.Allow = append(slices.DeleteFunc(slices.Clone(claim.Allow), overridden), e.allow...)
	claim.Forbid = append(slices.DeleteFunc(slices.Clone(claim.Forbid), overridden), e.forbid...)
	return claim
}

// words are the flags as command-line arguments.
func (e *exceptionFlags) words() (words []string) {
	for _, name := range e.allow {
		words = append(words, "--allow", name)
	}
	for _, name := range e.forbid {
		words = append(words, "--forbid", name)
	}
	return words
}

// claimFlags are the flags of check that replace or change a run's claim.
type claimFlags struct {
	guarantees []string
	exceptionFlags
}

func (c *claimFlags) given() bool { return c.guarantees != nil || c.exceptionFlags.given() }

func (c *claimFlags) apply(claim history.Claim) history.Claim {
	if c.guarantees != nil {
		claim = history.Claim{CAP: claim.CAP, Guarantees: c.guarantees}
	}
	return c.exceptionFlags.apply(claim)
}
