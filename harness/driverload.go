package harness

import (
	"context"
	"fmt"
	"sync"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/driving"
	"github.com/rashomon-io/rashomon/harness/internal/exits"
	"github.com/rashomon-io/rashomon/harness/internal/pacer"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// driversStream is the user of the trial's random numbers that drivers are.
const driversStream = MaxConcurrency + 1

// prepareDrivers runs the drivers that come before the trial. It returns nil if the target has no drivers.
func prepareDrivers(ctx context.Context, d *deployment) (*phases.Drivers, error) {
	t := d.trial
	if t.Target.Drivers == nil {
		return nil, nil
	}
	runner, err := driving.New(ctx, t.Target.Drivers, driving.Config{
		Cluster: clientSide{d.members}, Serving: d.members.Serving,
		Guard: d.guard, Secrets: t.secrets, Dir: d.files, Tally: d.tally, Logf: t.tell,
		Seed: t.Seed, Random: random(t.Seed, driversStream), Rate: t.Rate,
		LeaderOnly: t.Target.LeaderOnly,
		Limits:     t.limits(), Recovery: t.Recovery, Bound: t.policy.Bound(guarantee.LongFault),
	})
	l := &phases.Drivers{Runner: runner, Logf: t.tell}
	l.FirstTraffic = sync.OnceValue(func() driving.Traffic { return runner.Traffic(ctx) })
	if err == nil {
		err = runner.Prepare(ctx)
	}
	if err != nil {
		defer l.Stop()
		return nil, fmt.Errorf("drivers of %s: %w", t.Target, exits.WhyNot(ctx, err))
	}
	return l, nil
}

// startDrivers starts the drivers, if there are any, and chooses the trial's source.
func (r *run) startDrivers(ctx context.Context, leaders *phases.LeaderWatch) pacer.Source {
	recording := driving.Recording{Recorder: r.recorder, NewProcess: r.load.NewProcess, Faulty: r.load.Situation.Faulty}
	s := pacer.Source{Kinds: r.trial.kinds, Quick: true, Pinned: true, Serves: r.load.Serves, Updated: r.load.Updated}
	if !r.trial.hasClients() {
		s = pacer.Source{Kinds: func() history.Kinds { return driverrun.Kinds }, Quick: r.drivers.Quick, Pinned: r.drivers.Pinned}
		recording.Completed = r.pacer.Inform
		r.load.Beside = r.drivers.Ended()
		r.recovery.Ledger = r.drivers.Ledger
	}
	if r.trial.isUnloaded() && leaders.Watcher != nil {
		s.Quick = true
		s.Led = leaders.Watcher.Led
	}
	if r.drivers != nil {
		r.drivers.Start(ctx, recording)
	}
	return s
}
