package harness

import (
	"context"
	"runtime"

	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/harness/internal/guard"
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

// connectClients returns a connected session for each worker, or nil where there is none.
func (r *run) connectClients(ctx context.Context) []*session {
	sessions := make([]*session, r.Concurrency)
	if !r.connects {
		return sessions
	}
	ctx, cancel := context.WithTimeout(ctx, r.atMost(r.startTimeout(), r.Quiet+r.Duration+r.afterFaults()))
	defer cancel()
	group, ctx := errgroup.WithContext(ctx) // after one failure, the others are likely to fail as slowly
	group.SetLimit(runtime.GOMAXPROCS(0))
	for worker := range sessions {
		group.Go(func() (err error) {
			if ctx.Err() == nil {
				sessions[worker], err = guard.Call(ctx, r.guard, "the client's Connect", func(ctx context.Context) (*session, error) { return r.connect(ctx, worker) })
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		r.tell("could not connect all clients before starting the workload: %v", err)
	}
	return sessions
}

func (r *run) connect(ctx context.Context, worker int) (*session, error) {
	opened, err := r.openSession(ctx, r.members.Home(worker))
	if err != nil {
		return nil, err
	}
	if connector, ok := opened.client.(Connector); ok {
		if err := connector.Connect(ctx); err != nil {
			_ = r.shut(connector) // the error of Connect is the one that matters
			return nil, err
		}
	}
	return opened, nil
}
