package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// driven returns the part that drivers have in the trial.
func (t *trialPlan) driven() history.Driven {
	workload := t.Workload
	if replay, ok := workload.(again); ok {
		workload = replay.Workload
	}
	if _, alone := workload.(drivers.Alone); alone {
		return history.DrivenAlone
	} else if t.Target.Drivers != nil {
		return history.DrivenBeside
	}
	return ""
}

// hasClients reports whether the workload has operations besides the runs of drivers.
func (t *trialPlan) hasClients() bool { return t.driven() != history.DrivenAlone }

// isUnloaded reports whether the trial has neither clients nor drivers.
func (t *trialPlan) isUnloaded() bool {
	return !t.hasClients() && workloadtable.Of(t.Workload.Name()).Load == workloadtable.Unloaded
}

// resolveDrivers completes a trial without clients, and refuses what that cannot do.
func (t *resolver) resolveDrivers() error {
	if t.isUnloaded() {
		t.Target.Drivers = drivers.Pair{}.Plan
	}
	switch {
	case t.hasClients():
		return nil
	case t.Target.Drivers == nil:
		return fmt.Errorf("trial: %s has no drivers; add them, or choose another workload", t.Target)
	case t.isUnloaded() && (t.Concurrency > 1 || t.Operations > 0 || t.faults.hasCases):
		return fmt.Errorf("trial: numbers of clients or operations, and comparisons, need a client, but %s runs without one", t.Target)
	case t.Concurrency > 1 || t.Operations > 0:
		return errors.New("trial: the numbers of clients and of operations do not apply to drivers; to run loads side by side, set the load's parallel")
	case t.faults.hasCases:
		return fmt.Errorf("trial: a comparison measures single operations, so %s needs a client besides its drivers", t.Target)
	}
	t.Concurrency = 1
	return nil
}

// worldFaults returns the faults that the world must prepare for. It counts the traffic of a load only on the clients' links.
func (t *trialPlan) worldFaults(ctx context.Context) []cluster.Fault {
	needs := t.needs()
	hasLoadOutside := t.Target.Drivers != nil && !t.isUnloaded() && !t.Target.Services.Commands
	if hasLoadOutside && !slices.Contains(needs, cluster.ClientFault) && t.World.Supports(ctx, cluster.ClientFault) == nil {
		return append(slices.Clip(needs), cluster.ClientFault)
	}
	return needs
}
