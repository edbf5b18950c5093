package harness

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
)

// A finalPhase makes the checks that need a system without faults, and issues the final operations.
type finalPhase struct {
	course   *course
	measured *measurements
	waiter   *recovery.Waiter
	watch    *watch
	workers  *workers
	leaders  *leaderWatch
	drivers  *driversEnd // nil if the target has none
	writes   writeTest
	healthy  healthyPhase
	reads    finalReads
}

// runWithClients follows the recovery of the clients. It returns which nodes accept writes after the steps of a
// scenario, or nil if that was not tried.
func (p finalPhase) runWithClients(ctx context.Context) *writable {
	checksAll := !p.measured.onlyMeasured
	p.leaders.end(ctx, p.course.healed, !p.waiter.Failed())
	if p.drivers != nil && checksAll {
		p.drivers.check(ctx, p.drivers.await(ctx))
	}
	afterSteps := p.writes.afterSteps(ctx, p.course.healed)
	if checksAll && !p.waiter.Failed() && !p.watch.sawCrash() {
		p.healthy.run(ctx)
	}
	p.workers.recordUnbegun()
	p.workers.ended = p.course.now()
	p.reads.run(ctx)
	return afterSteps
}

// runWithoutClients ends a trial that has only drivers, or no load at all.
func (p finalPhase) runWithoutClients(ctx context.Context) {
	unrecovered := p.drivers.await(ctx)
	p.leaders.end(ctx, p.course.healed, !p.waiter.Failed())
	p.course.begin(history.Final)
	p.drivers.check(ctx, unrecovered)
}
