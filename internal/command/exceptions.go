package command

import (
	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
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
func (e *exceptionFlags) resolve(workloads []harness.Workload) (err error) {
	if e.allow, err = catalog.ResolveAnomalies(e.allow, workloads...); err != nil {
		return err
	}
	if e.forbid, err = catalog.ResolveAnomalies(e.forbid, workloads...); err != nil {
		return err
	}
	return history.Claim{Allow: e.allow, Forbid: e.forbid}.Validate()
}

// claimFlags are the flags of check that replace or change a run's claim.
type claimFlags struct {
	guarantees []string
	exceptionFlags
}

func (c *claimFlags) given() bool { return c.guarantees != nil || c.exceptionFlags.given() }

func (c *claimFlags) apply(claim history.Claim) history.Claim {
	if c.guarantees != nil {
		claim = policy.Respell(history.Claim{CAP: claim.CAP, Guarantees: c.guarantees}, nil)
	}
	return catalog.WithExceptions(claim, c.allow, c.forbid)
}
