package harness

import (
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
)

// Liveness is the trial's part of a liveness check. At the end of the faults phase, a [Nemesis] heals
// a majority of the members, leaves the other faults in place, and calls Await.
type Liveness struct {
	// Claim says which faults may stay in place.
	Claim history.Availability
	// Possible returns why the check does not apply at the moment, or nil.
	Possible func() error
	// Await waits, within the recovery timeout, until the quorum acknowledges an update and a read,
	// and records a [history.Liveness] event. It may be called after the context of Play has ended.
	Await func(quorum []cluster.Node)
}

// liveness returns the check for a stage. It gives up when ctx ends.
func (t *trialPlan) liveness(ctx context.Context, waiter *recovery.Waiter, s source) *Liveness {
	return &Liveness{
		Claim:    t.tolerated(),
		Possible: func() error { return t.livenessPossible(ctx, s, waiter.Load.Members.Changing()) },
		Await:    func(quorum []cluster.Node) { waiter.AwaitQuorum(ctx, quorum) },
	}
}

func (t *trialPlan) livenessPossible(ctx context.Context, s source, changing bool) error {
	switch {
	case t.tolerated() == "":
		return fmt.Errorf("%s declares that it has no failover, and does not claim to be available with a majority", t.Target)
	case !s.pinned:
		return errors.New("it needs a client, or a quick load that uses only the address that it is given")
	case ctx.Err() != nil:
		return errors.New("the trial stopped early")
	case changing:
		return errors.New("a membership change had not finished")
	}
	return nil
}
