package harness

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// A recoveryPhase lets the load go on after the faults, until the system serves it again.
type recoveryPhase struct {
	length     time.Duration // the least
	hasRoles   bool
	wakesLoad  bool             // whether the workers have been idle during the steps of a scenario
	inspection *inspect.Session // may be nil

	course       *course
	load         *clientload.Load
	waiter       *recovery.Waiter
	waits        *waits
	watch        *watch
	changer      *membership.Changer
	replicas     *replicaChecks
	leases       *leaseWatch // may be nil
	stopWatching func()      // the restarted nodes

	began time.Duration
}

// run finishes the changes of members, and gives the phase its least length.
func (p *recoveryPhase) run(ctx context.Context) {
	p.replicas.compareMembersBeforeRetry(ctx)
	if err := p.changer.Settle(ctx, p.changer.Timeout); err != nil {
		p.course.logf("%v", err)
	}
	p.course.begin(history.Recovery)
	p.began = p.course.now()
	if p.wakesLoad {
		p.load.Stop()
		p.load.Start(ctx)
	}
	p.load.Wait(ctx, p.length, 0)
	if !p.watch.sawCrash() || p.hasRoles {
		p.waiter.AwaitStable(ctx, p.began, p.watch.supervisor)
	}
}

// awaitClients waits until the system has recovered for the clients, and stops them. It reports whether the trial
// goes on to its final operations.
func (p *recoveryPhase) awaitClients(ctx, clean context.Context) (goesOn bool, err error) {
	if !p.isDecided() {
		recovering, release := untilCollapse(ctx, clean)
		p.waiter.Await(recovering, p.began)
		if !p.waiter.Failed() {
			p.leases.await(recovering, p.waits.limits())
		}
		release()
	}
	p.stopWatching()
	p.load.Stop()
	if err := p.course.failure(ctx); err != nil {
		return false, err
	}
	if p.course.endIfCollapsed(clean) {
		return false, nil
	}
	if p.isDecided() {
		p.course.begin(history.Final)
		return false, nil
	}
	return true, nil
}

// isDecided reports whether an inspected replay has already failed, and needs nothing more.
func (p *recoveryPhase) isDecided() bool {
	return p.inspection.EndsEarly() && (p.watch.sawCrash() || p.waiter.Failed())
}
