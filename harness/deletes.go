package harness

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

// deletionHolder keeps the name of the embedded field unexported.
type deletionHolder = capability.Holder //nolint:unused // Worker embeds it.

func (t *Trial) validateDeletes() error {
	switch {
	case t.Target.TombstoneLifetime < 0:
		return fmt.Errorf("trial: invalid tombstone lifetime %v (want a positive duration)", t.Target.TombstoneLifetime)
	case t.Deletes < -1 || t.Deletes > capability.MaxDeletes:
		return fmt.Errorf("trial: invalid percentage of deletes %d (want 1 to %d, or -1 for none)", t.Deletes, capability.MaxDeletes)
	case t.Deletes > 0 && capability.Removals[t.Workload.Name()] == "":
		return fmt.Errorf("trial: Deletes applies to the register and set workloads, not to %s", t.Workload.Name())
	}
	return nil
}

// deletion returns how the workload deletes. A client must have been opened. Some clients need a running
// node for that, so a hunt cannot always know whether it may ask for deletes.
func (t *Trial) deletion() *capability.Deletion {
	kind := capability.Removals[t.Workload.Name()]
	d := &capability.Deletion{Percent: t.Deletes, Supported: slices.Contains(t.optional, kind), Claim: t.Target.Claim}
	if d.Percent > 0 && !d.Supported {
		t.tell("warning: the client has no %s, so this trial deletes nothing", kind)
		d.Percent = -1
	}
	return d
}
