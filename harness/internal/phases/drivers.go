package phases

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/harness/internal/driving"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// Drivers are the drivers of one cluster.
type Drivers struct {
	*driving.Runner
	Logf         func(format string, arguments ...any)
	FirstTraffic func() driving.Traffic    // until the first fault
	Tried        map[history.Counter]int64 // what they have tried since then
}

// Stop kills the drivers that still run. It may be called again, and on nil.
func (l *Drivers) Stop() {
	if l == nil || l.Runner == nil {
		return
	}
	if err := l.Close(); err != nil {
		l.Logf("%v", err)
	}
}

// A DriversEnd ends the load of the drivers after the faults, and runs their check.
type DriversEnd struct {
	Drivers  *Drivers
	Course   *course.Course
	Waiter   *recovery.Waiter
	Recovery time.Duration // the length of that phase
}

// await ends the drivers' load, and returns an error unless the system recovers for them.
func (e *DriversEnd) await(ctx context.Context) error {
	// A load that runs once may have ended the recovery phase early.
	concurrently.Sleep(ctx, e.Course.Healed+e.Recovery-e.Course.Now())
	e.Drivers.Drain(ctx)
	err := e.Waiter.AwaitDrivers(ctx, e.Drivers.Ledger, e.Course.Healed, func(nodes []cluster.Node) { e.Drivers.Retry(ctx, nodes) })
	if before, after := e.Drivers.FirstTraffic(), e.Drivers.Traffic(ctx); before != nil && after != nil {
		e.Drivers.Tried = map[history.Counter]int64{driverrun.NodesTried: int64(len(after.Since(before)))}
	}
	return err
}

// check runs the check. Unrecovered is the result of await.
func (e *DriversEnd) check(ctx context.Context, unrecovered error) { e.Drivers.Check(ctx, unrecovered) }
