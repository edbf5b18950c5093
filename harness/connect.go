package harness

import (
	"context"
	"runtime"

	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// A Connector is a [Client] that takes long to become usable, for example because it starts a
// program. The harness opens and connects one for each worker before the load begins, so that this
// time neither counts against the system nor competes with it.
type Connector interface {
	Client
	// Connect prepares the client for its first operation. Clients that replace it later in the run
	// are not connected first. After an error the harness closes the client, and the worker opens
	// another for its first operation.
	Connect(context.Context) error
}

// connectAll returns a connected session for each worker, or nil where there is none.
func (c *clients) connectAll(ctx context.Context, home func(worker int) cluster.Node) []*clientload.Session {
	sessions := make([]*clientload.Session, c.trial.Concurrency)
	if !c.connects {
		return sessions
	}
	ctx, cancel := context.WithTimeout(ctx, c.trial.startTimeout())
	defer cancel()
	group, ctx := errgroup.WithContext(ctx) // after one failure, the others are likely to fail as slowly
	group.SetLimit(runtime.GOMAXPROCS(0))
	for worker := range sessions {
		group.Go(func() (err error) {
			if ctx.Err() == nil {
				sessions[worker], err = guard.Call(ctx, c.guard, "the client's Connect", func(ctx context.Context) (*clientload.Session, error) { return c.session(ctx, home(worker), true) })
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		c.trial.tell("could not connect all clients before starting the workload: %v", err)
	}
	return sessions
}
