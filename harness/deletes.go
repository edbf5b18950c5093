package harness

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

func (t *resolver) validateDeletes() error {
	switch {
	case t.Target.TombstoneLifetime < 0:
		return fmt.Errorf("trial: invalid tombstone lifetime %v (want a positive duration)", t.Target.TombstoneLifetime)
	case t.Deletes < -1 || t.Deletes > capability.MaxDeletes:
		return fmt.Errorf("trial: invalid percentage of deletes %d (want 1 to %d, or -1 for none)", t.Deletes, capability.MaxDeletes)
	case t.Deletes > 0 && workloadtable.Of(t.Workload.Name()).Removal == "":
		return fmt.Errorf("trial: Deletes applies to %s, not to %s", capability.DeletingWorkloads(), t.Workload.Name())
	}
	return nil
}

// deletion returns the Deletes and CanDelete of the workers. A client must have been opened. Some clients need a running
// node for that, so a hunt cannot always know whether it may ask for deletes.
func (c *clients) deletion() (percent int, canDelete bool) {
	kind := workloadtable.Of(c.trial.Workload.Name()).Removal
	canDelete = slices.Contains(c.optional, kind)
	if c.trial.Deletes > 0 && !canDelete {
		c.trial.tell("the client declares no %s, so this trial deletes nothing", kind)
		return -1, false
	}
	if c.trial.Deletes == 0 && c.trial.avoidsDeletes() {
		return -1, canDelete
	}
	return c.trial.Deletes, canDelete
}

// avoidsDeletes reports whether the workload must delete only on request: the engine or the live check cannot check deletes, or
// the system forgets them and a fault may keep a node away for longer.
func (t *trialPlan) avoidsDeletes() bool {
	forgets := t.Target.TombstoneLifetime > 0 && !t.policy.Needs(guarantee.Removes)
	return forgets || t.FailFast || t.Options.Engine == checker.Zones
}
