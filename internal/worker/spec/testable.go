package spec

import (
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/workloads"
)

// defaultWorkload returns the first workload that the target serves, and prefers one that can test its whole claim.
func (c Catalog) defaultWorkload(ctx context.Context, target harness.Target) harness.Workload {
	all := append(workloads.All(), c.customWorkloads()...)
	first := slices.IndexFunc(all, func(workload harness.Workload) bool { return serves(ctx, target, workload) })
	chosen := all[max(first, 0)]
	if len(beyond(target, chosen)) == 0 {
		return chosen
	}
	for _, workload := range workloads.All() {
		if len(beyond(target, workload)) > 0 || workloadtable.Of(workload.Name()).OptIn {
			continue
		}
		if lack, known := harness.Serves(ctx, target, workload); lack == nil && known {
			return workload
		}
	}
	return chosen
}

func serves(ctx context.Context, target harness.Target, workload harness.Workload) bool {
	lack, _ := harness.Serves(ctx, target, workload)
	return lack == nil
}

// beyond returns the guarantees that the target claims for a workload, and that this is known not to test.
func beyond(target harness.Target, workload harness.Workload) []guarantee.Guarantee {
	row := workloadtable.Of(workload.Name())
	if !slices.Contains(workloadtable.All, row) || caller.TraitsOf(&target).ClaimsWhatApplies {
		return nil
	}
	claim := policy.For(target.Claim, workload.Name())
	return xslices.Filter(claim.Guarantees(), func(g guarantee.Guarantee) bool { return claim.Refusal(g, row.Model) != "" })
}

// refuseUntestable returns an error if the trial's workload cannot test a guarantee, and no other one of its client can.
func (c Catalog) refuseUntestable(ctx context.Context, trial harness.Trial) error {
	target := trial.Target
	if target.Drivers != nil { // They may write a history of another model.
		return nil
	}
	claim := policy.For(target.Claim, trial.Workload.Name())
	for _, g := range beyond(target, trial.Workload) {
		mayTest := func(workload harness.Workload) bool {
			row := workloadtable.Of(workload.Name())
			applies := !slices.Contains(workloadtable.All, row) || claim.Refusal(g, row.Model) == ""
			return applies && serves(ctx, target, workload)
		}
		if !slices.ContainsFunc(append(workloads.All(), c.customWorkloads()...), mayTest) {
			reason := claim.Refusal(g, workloadtable.Of(trial.Workload.Name()).Model)
			return fmt.Errorf("%s claims %q, which its client can never test: %s; add those operations to the client, or remove the guarantee", target, g.Text, reason)
		}
	}
	return nil
}
