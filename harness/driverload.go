package harness

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/driving"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// driversStream is the user of the trial's random numbers that drivers are.
const driversStream = MaxConcurrency + 1

// A driverLoad is the drivers of one cluster.
type driverLoad struct {
	*driving.Runner
	logf         func(format string, arguments ...any)
	firstTraffic func() driving.Traffic    // until the first fault
	tried        map[history.Counter]int64 // what they have tried since then
}

// prepareDrivers runs the drivers that come before the trial. It returns nil if the target has no drivers.
func prepareDrivers(ctx context.Context, d *deployment) (*driverLoad, error) {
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
	l := &driverLoad{Runner: runner, logf: t.tell}
	l.firstTraffic = sync.OnceValue(func() driving.Traffic { return runner.Traffic(ctx) })
	if err == nil {
		err = runner.Prepare(ctx)
	}
	if err != nil {
		defer l.close()
		return nil, fmt.Errorf("drivers of %s: %w", t.Target, whyNot(ctx, err))
	}
	return l, nil
}

// close kills the drivers that still run. It may be called again, and on nil.
func (l *driverLoad) close() {
	if l == nil || l.Runner == nil {
		return
	}
	if err := l.Close(); err != nil {
		l.logf("%v", err)
	}
}

// A driversEnd ends the load of the drivers after the faults, and runs their check.
type driversEnd struct {
	drivers  *driverLoad
	course   *course
	waiter   *recovery.Waiter
	recovery time.Duration // the length of that phase
}

// await ends the drivers' load, and returns an error unless the system recovers for them.
func (e *driversEnd) await(ctx context.Context) error {
	// A load that runs once may have ended the recovery phase early.
	concurrently.Sleep(ctx, e.course.healed+e.recovery-e.course.now())
	e.drivers.Drain(ctx)
	err := e.waiter.AwaitDrivers(ctx, e.drivers.Ledger, e.course.healed, func(nodes []cluster.Node) { e.drivers.Retry(ctx, nodes) })
	if before, after := e.drivers.firstTraffic(), e.drivers.Traffic(ctx); before != nil && after != nil {
		e.drivers.tried = map[history.Counter]int64{driverrun.NodesTried: int64(len(after.Since(before)))}
	}
	return err
}

// check runs the check. Unrecovered is the result of await.
func (e *driversEnd) check(ctx context.Context, unrecovered error) { e.drivers.Check(ctx, unrecovered) }
