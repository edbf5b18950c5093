package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/driving"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/execution/drivers"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
	"github.com/rashomon-io/rashomon/internal/record/marks"
	"github.com/rashomon-io/rashomon/internal/record/workloadtable"
	"github.com/rashomon-io/rashomon/internal/world/commands"
)

// driversStream is the user of the trial's random numbers that drivers are.
const driversStream = MaxConcurrency + 1

// driven returns the part that drivers have in the trial.
func (t *Trial) driven() history.Driven {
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
func (t *Trial) hasClients() bool { return t.driven() != history.DrivenAlone }

// isUnloaded reports whether the trial has neither clients nor drivers.
func (t *Trial) isUnloaded() bool {
	return !t.hasClients() && workloadtable.Of(t.Workload.Name()).Load == workloadtable.Unloaded
}

// hasFinishedDriving reports whether a node's exit is the regular end of its load.
func (t *Trial) hasFinishedDriving(node cluster.Node, status string) bool {
	return t.layout.IsDriver(node) && status == commands.Exit(0).Error()
}

// validateDrivers refuses what a trial without clients cannot do.
func (t *Trial) validateDrivers() error {
	if t.isUnloaded() {
		t.Target.Drivers = drivers.Pair{}.Plan
	}
	switch {
	case t.hasClients():
		return nil
	case t.Target.Drivers == nil:
		return fmt.Errorf("trial: %s has no drivers; add them, or choose another workload", t.Target)
	case t.isUnloaded() && (t.Concurrency > 1 || t.Operations > 0 || t.hasCases()):
		return fmt.Errorf("trial: numbers of clients or operations, and comparisons, need a client, but %s runs without one", t.Target)
	case t.Concurrency > 1 || t.Operations > 0:
		return errors.New("trial: the numbers of clients and of operations do not apply to drivers; to run loads side by side, set the load's parallel")
	case t.hasCases():
		return fmt.Errorf("trial: a comparison measures single operations, so %s needs a client besides its drivers", t.Target)
	}
	t.Concurrency = 1
	return nil
}

// worldFaults returns the faults that the world must prepare for. It counts the traffic of a load only on the clients' links.
func (t *Trial) worldFaults(ctx context.Context) []cluster.Fault {
	needs := t.needs()
	if t.Target.Drivers != nil && !t.isUnloaded() && !t.Target.Services.Commands && !slices.Contains(needs, cluster.ClientFault) && t.World.Supports(ctx, cluster.ClientFault) == nil {
		return append(slices.Clip(needs), cluster.ClientFault)
	}
	return needs
}

// prepareDrivers sets r.drivers, if the target has any, and runs those that come before the trial.
func (r *run) prepareDrivers(ctx context.Context) (err error) {
	if r.Target.Drivers == nil {
		return nil
	}
	r.firstTraffic = sync.OnceValue(func() driving.Traffic { return r.drivers.Traffic(ctx) })
	r.drivers, err = driving.New(ctx, r.Target.Drivers, driving.Config{
		Cluster: clientSide{r.members}, Serving: r.members.Serving, Guard: r.guard, Secrets: r.secrets, Dir: r.files, Tally: r.tally,
		Seed: r.Seed, Random: random(r.Seed, driversStream), Rate: r.Rate, LeaderOnly: r.Target.LeaderOnly, Logf: r.tell,
		Topology: r.layout.Topology, Companions: len(r.Target.Services.Companions) > 0, EveryNode: r.policy().Available() == history.OnEveryNode,
		Limits: r.limits(), Recovery: r.Recovery, Bound: r.policy().Bound(guarantee.LongFault),
	})
	if err == nil {
		err = r.drivers.Prepare(ctx)
	}
	if err != nil {
		return fmt.Errorf("drivers of %s: %w", r.Target, whyNot(ctx, err))
	}
	return nil
}

// A source is the load by which a trial is paced: the clients, or else the drivers.
type source struct {
	kinds func() history.Kinds
	// quick means that the requests show when the system serves, and pinned that each needs only one node.
	quick, pinned bool
	// calibrate ends the warm-up, and finish follows the recovery phase.
	calibrate func(context.Context) error
	finish    func(ctx, clean context.Context, healed time.Duration) error
	// These are fields of a Stage.
	serves  func(cluster.Node, time.Duration) bool
	updated func(time.Duration) []cluster.Node
	// led is that of a pacing.Config.
	led func() time.Duration
}

// startDrivers starts the drivers, if there are any, and chooses the trial's source.
func (r *run) startDrivers(ctx context.Context, w *workers) source {
	recording := driving.Recording{Recorder: r.recorder, NewProcess: r.load.NewProcess, Faulty: r.load.Situation.Faulty}
	s := source{kinds: r.kinds, quick: true, pinned: true, calibrate: r.calibrate, serves: r.load.Serves, updated: r.load.Updated}
	s.finish = func(ctx, clean context.Context, healed time.Duration) error {
		return r.finishClients(ctx, clean, healed, w)
	}
	if !r.hasClients() {
		s = source{
			kinds: func() history.Kinds { return driverrun.Kinds }, quick: r.drivers.Quick, pinned: r.drivers.Pinned,
			calibrate: func(context.Context) error { return nil },
			finish: func(ctx, _ context.Context, _ time.Duration) error {
				unrecovered := r.awaitDrivers(ctx)
				r.awaitOneLeader(ctx)
				r.begin(history.Final)
				r.checkDrivers(ctx, unrecovered)
				return r.failure(ctx)
			},
		}
		recording.Completed, r.load.Beside, r.recovery.Ledger = r.pacer.inform, r.drivers.Ended(), r.drivers.Ledger
	}
	if r.isUnloaded() && r.leading != nil {
		s.quick, s.led = true, r.leading.Led
	}
	if r.drivers != nil {
		r.drivers.Start(ctx, recording)
	}
	return s
}

// awaitDrivers ends the drivers' load, and returns an error unless the system recovers for them.
func (r *run) awaitDrivers(ctx context.Context) error {
	concurrently.Sleep(ctx, r.healed+r.Recovery-r.recorder.Now()) // A load that runs once may have ended the phase.
	r.drivers.Drain(ctx)
	err := r.retryDrivers(ctx)
	if before, after := r.firstTraffic(), r.drivers.Traffic(ctx); before != nil && after != nil {
		r.tried = map[history.Counter]int64{driverrun.NodesTried: int64(len(after.Since(before)))}
	}
	return err
}

// retryDrivers repeats the drivers until they have recovered, and records it if they do not.
func (r *run) retryDrivers(ctx context.Context) error {
	return r.recovery.AwaitDrivers(ctx, r.drivers.Ledger, r.healed, func(nodes []cluster.Node) { r.drivers.Retry(ctx, nodes) })
}

// checkDrivers runs the check, and then tests the recovery of the nodes at which the load could not run before.
func (r *run) checkDrivers(ctx context.Context, unrecovered error) {
	if r.drivers.Check(ctx, unrecovered) && r.drivers.Widen(ctx, r.baseline) {
		_ = r.retryDrivers(ctx) // The failure is in the record.
	}
}

// closeDrivers kills the drivers that still run. It may be called again.
func (r *run) closeDrivers() {
	if r.drivers == nil {
		return
	}
	if err := r.drivers.Close(); err != nil {
		r.tell("%v", err)
	}
}

// collectAssertions fetches what the containers' SDKs have written, unless that is among the logs already.
func (r *run) collectAssertions(ctx context.Context) error {
	if host, ok := cluster.As[commands.Host](r.members); ok && r.Target.Services.Commands {
		return host.CollectAssertions(ctx)
	}
	return nil
}

// noteFailedAssertions marks a stop that killed a dependency if an assertion has already failed. Assertions have no times, so
// only this shows that the kill is not their cause.
func (r *run) noteFailedAssertions(ctx context.Context, e *history.Event) {
	if !r.layout.IsForcedStop(*e) {
		return
	}
	if err := r.collectAssertions(ctx); err != nil {
		r.tell("%v", err)
	}
	if r.prober.AssertionFailed(ctx, r.Target.LogFiles) {
		e.Activity.Counts[marks.AlreadyFailed] = 1
	}
}
