package phases

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/harness/internal/exits"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// A Recovery lets the load go on after the faults, until the system serves it again.
type Recovery struct {
	Length     time.Duration // the least
	HasRoles   bool
	WakesLoad  bool             // whether the workers have been idle during the steps of a scenario
	Inspection *inspect.Session // may be nil

	Course       *course.Course
	Load         *clientload.Load
	Waiter       *recovery.Waiter
	Waits        *limits.Waits
	Watch        *exits.Watch
	Changer      *membership.Changer
	Replicas     *Replicas
	Leases       *Leases // may be nil
	StopWatching func()  // the restarted nodes

	began time.Duration
}

// Run finishes the changes of members, and gives the phase its least length.
func (p *Recovery) Run(ctx context.Context) {
	p.Replicas.compareMembersBeforeRetry(ctx)
	if err := p.Changer.Settle(ctx, p.Changer.Timeout); err != nil {
		p.Course.Logf("%v", err)
	}
	p.Course.Begin(history.Recovery)
	p.began = p.Course.Now()
	if p.WakesLoad {
		p.Load.Stop()
		p.Load.Start(ctx)
	}
	p.Load.Wait(ctx, p.Length, 0)
	if !p.Watch.SawCrash() || p.HasRoles {
		p.Waiter.AwaitStable(ctx, p.began, p.Watch.Supervisor)
	}
}

// AwaitClients waits until the system has recovered for the clients, and stops them. It reports whether the trial
// goes on to its final operations.
func (p *Recovery) AwaitClients(ctx, clean context.Context) (goesOn bool, err error) {
	if !p.isDecided() {
		recovering, release := course.UntilCollapse(ctx, clean)
		p.Waiter.Await(recovering, p.began)
		if !p.Waiter.Failed() {
			p.Leases.await(recovering, p.Waits.Limits())
		}
		release()
	}
	p.StopWatching()
	p.Load.Stop()
	if err := p.Course.Failure(ctx); err != nil {
		return false, err
	}
	if p.Course.EndIfCollapsed(clean) {
		return false, nil
	}
	if p.isDecided() {
		p.Course.Begin(history.Final)
		return false, nil
	}
	return true, nil
}

// isDecided reports whether an inspected replay has already failed, and needs nothing more.
func (p *Recovery) isDecided() bool {
	return p.Inspection.EndsEarly() && (p.Watch.SawCrash() || p.Waiter.Failed())
}
