package harness

import (
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/pacer"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
)

// liveness returns the check for a stage. It gives up when ctx ends.
func (t *trialPlan) liveness(ctx context.Context, waiter *recovery.Waiter, s pacer.Source) *Liveness {
	return &Liveness{
		Claim:    t.policy.Tolerated(!t.Target.NoFailover),
		Possible: func() error { return t.livenessPossible(ctx, s, waiter.Load.Members.Changing()) },
		Await:    func(quorum []cluster.Node) { waiter.AwaitQuorum(ctx, quorum) },
	}
}

func (t *trialPlan) livenessPossible(ctx context.Context, s pacer.Source, changing bool) error {
	switch {
	case t.policy.Tolerated(!t.Target.NoFailover) == "":
		return fmt.Errorf("%s declares that it has no failover, and does not claim to be available with a majority", t.Target)
	case !s.Pinned:
		return errors.New("it needs a client, or a quick load that uses only the address that it is given")
	case ctx.Err() != nil:
		return errors.New("the trial stopped early")
	case changing:
		return errors.New("a membership change had not finished")
	}
	return nil
}
