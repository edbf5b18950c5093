package harness

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A trialPlan is a [Trial] with every default filled in, and with what follows from its settings. Only a resolver
// changes one. A trial that starts over, or that needs a second cluster, derives another plan. What a trial finds out
// about its system is kept in its measurements.
type trialPlan struct {
	Trial
	args      caller.Args
	faults    abilities     // of the Nemesis
	policy    policy.Policy // the compiled claim of the target, for the workload
	layout    layout        // of the Nodes
	automatic automatic
	keyPrefix string          // of what clients are asked for; empty in a cluster of the trial's own
	watched   bool            // whether the history is checked while it is recorded
	prepared  []cluster.Fault // that a scenario needs besides those of its nemesis
	ownWrites ownWrites       // of a scenario
	secrets   *secrets.Set    // masked in what the trial records and prints
}

// derive returns a copy of the plan with some changes, which must not modify the contents of its slices and maps.
func (t *trialPlan) derive(change func(*trialPlan)) *trialPlan {
	derived := *t
	change(&derived)
	return &derived
}

// inDir returns the plan with another run directory.
func (t *trialPlan) inDir(dir string) *trialPlan {
	return t.derive(func(t *trialPlan) { t.Dir = dir })
}

// forSecondCluster returns the plan of a further cluster that only answers a question. It prints nothing, and is not inspected.
func (t *trialPlan) forSecondCluster(dir string) *trialPlan {
	return t.derive(func(t *trialPlan) {
		t.Dir = dir
		t.Progress = io.Discard
		t.args.Inspection = nil
	})
}

// withWorkload returns the plan with which clients of the same cluster run another workload.
func (t *trialPlan) withWorkload(workload Workload) *trialPlan {
	return t.derive(func(t *trialPlan) { t.Workload = workload })
}

func (t *trialPlan) nemesisName() string {
	if t.Nemesis == nil {
		return "none"
	}
	return t.Nemesis.Name()
}

// requestedFaults returns what the nemesis was asked for. It is empty if that is no schedule.
func (t *trialPlan) requestedFaults() requested.Faults {
	if t.faults.requested.Name != t.nemesisName() { // A custom nemesis only embeds a schedule.
		return requested.Faults{}
	}
	return t.faults.requested
}

func (t *trialPlan) needs() []cluster.Fault {
	if t.Nemesis == nil {
		return nil
	}
	needs := append(slices.Clip(t.Nemesis.Needs()), t.prepared...)
	if t.replay.powerLoss != "" {
		needs = append(needs, family.PowerLoss.Needs...)
	}
	if len(t.layout.Dependencies) > 0 && slices.Contains(needs, cluster.KillFault) {
		return append(slices.Clip(needs), cluster.StopFault) // which takes its place there
	}
	return needs
}

// harmsDisks returns whether there may be faults of disks.
func (t *trialPlan) harmsDisks(ctx context.Context) bool {
	return slices.Contains(t.needs(), cluster.DiskFault) && t.World.Supports(ctx, cluster.DiskFault) == nil
}

// kinds are what the workload's own kinds mean.
func (t *trialPlan) kinds() history.Kinds { return capability.Kinds(t.Workload) }

func (t *trialPlan) tell(format string, arguments ...any) {
	oneline.Fprintf(t.Progress, "%s: %s\n", t.Target, t.secrets.Mask(fmt.Sprintf(format, arguments...)))
}

// isShared returns whether the cluster is not the trial's own.
func (t *trialPlan) isShared() bool { return t.keyPrefix != "" }

// isVirtual reports whether the world has virtual time.
func (t *trialPlan) isVirtual() bool {
	_, virtual := t.World.(worlds.Virtual)
	return virtual
}

// newGuard returns a guard for calls of the trial's target, workload and nemesis. The caller may replace its Fail.
func (t *trialPlan) newGuard() *guard.Guard {
	return &guard.Guard{Fail: func(error) {}, Describe: t.Target.describeCall, Logf: t.tell}
}

// partialCheck returns the check of what the trial has recorded so far.
func (t *trialPlan) partialCheck() course.PartialCheck {
	check := func(ctx context.Context, run *history.Run) checker.Result {
		return t.Workload.Check(ctx, run, t.Options)
	}
	return course.PartialCheck{Dir: t.Dir, Pack: t.args.Pack, Check: check}
}
