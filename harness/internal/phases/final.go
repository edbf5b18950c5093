package phases

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/harness/internal/exits"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

// Workers are those of the load, as the final phase needs them.
type Workers interface {
	// SetLoadEnd sets the time at which the load has stopped, for later calls of Final.
	SetLoadEnd(time.Duration)
	// Final returns the generator of a worker's final operations.
	Final(worker int) clientload.Generator
	// Unread returns the keys that the load has left unread.
	Unread() *settle.Unread
	// RecordUnbegun records which of the workload's own phases the load did not reach.
	RecordUnbegun()
}

// Final is the final phase. It makes the checks that need a system without faults, and issues the final operations.
type Final struct {
	Course   *course.Course
	Measured *limits.Measurements
	Waiter   *recovery.Waiter
	Watch    *exits.Watch
	Workers  Workers
	Leaders  *LeaderWatch
	Drivers  *DriversEnd // nil if the target has none
	// AfterSteps tries writes after the steps of a scenario, whose faults were healed at the given time.
	AfterSteps func(ctx context.Context, healed time.Duration)
	Healthy    Healthy
	Reads      FinalReads
}

// RunWithClients follows the recovery of the clients.
func (p Final) RunWithClients(ctx context.Context) {
	checksAll := !p.Measured.OnlyMeasured
	p.Leaders.end(ctx, p.Course.Healed, !p.Waiter.Failed())
	if p.Drivers != nil && checksAll {
		p.Drivers.check(ctx, p.Drivers.await(ctx))
	}
	p.AfterSteps(ctx, p.Course.Healed)
	if checksAll && !p.Waiter.Failed() && !p.Watch.SawCrash() {
		p.Healthy.run(ctx)
	}
	p.Workers.RecordUnbegun()
	p.Workers.SetLoadEnd(p.Course.Now())
	p.Reads.run(ctx)
}

// RunWithoutClients ends a trial that has only drivers, or no load at all.
func (p Final) RunWithoutClients(ctx context.Context) {
	unrecovered := p.Drivers.await(ctx)
	p.Leaders.end(ctx, p.Course.Healed, !p.Waiter.Failed())
	p.Course.Begin(history.Final)
	p.Drivers.check(ctx, unrecovered)
}
