package harness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"runtime"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// clients opens the target's clients and binds them to the workload.
type clients struct {
	trial   *trialPlan
	cluster cluster.Cluster
	guard   *guard.Guard
	crashes course.ClientCrashes

	// These are known once a client has been opened.
	connects bool           // whether they are Connectors
	optional []history.Kind // the workload's optional operations that they have
	lacks    []history.Kind // the operations that they or the target lack

	idleObservers int // the first of the observers, for which the nodes have no connections
}

func newClients(t *trialPlan, c cluster.Cluster, g *guard.Guard) *clients {
	return &clients{trial: t, cluster: c, guard: g, lacks: t.Target.Lacks}
}

// forWorkload returns the clients of the same cluster for another workload.
func (c *clients) forWorkload(workload Workload) *clients {
	other := newClients(c.trial.withWorkload(workload), c.cluster, c.guard)
	other.lacks = c.lacks
	return other
}

// bindsOffline is like clients.binds, for a trial that has no cluster yet.
func bindsOffline(ctx context.Context, trial Trial) (lack, err error) {
	trial.Timeout = defaultTimeout
	trial.Progress = io.Discard
	plan := &trialPlan{Trial: trial, layout: layout{serving: cluster.Names(1)}}
	return newClients(plan, nowhere{}, plan.newGuard()).binds(ctx)
}

var errNoClient = errors.New("Open returned a nil client and a nil error")

// open returns a client of the node.
func (c *clients) open(ctx context.Context, node cluster.Node) (client Client, err error) {
	defer c.guard.Recover("the target's Open", &err)
	client, err = c.trial.Target.Open(ctx, clientSide{c.cluster}, node)
	if err == nil && client == nil {
		err = errNoClient
	}
	return client, err
}

// shut closes a client.
func (c *clients) shut(client Client) (err error) {
	defer c.guard.Recover("the client's Close", &err)
	return client.Close()
}

// session opens a client and binds it. If connect is set, it also connects a Connector.
func (c *clients) session(ctx context.Context, node cluster.Node, connect bool) (*session.Session, error) {
	client, err := c.open(ctx, node)
	if err != nil {
		return nil, fmt.Errorf("open a client for %s: %w", node, err)
	}
	invoke, err := c.trial.bind(client)
	if err == nil && connect {
		if connector, ok := client.(Connector); ok {
			err = connector.Connect(ctx)
		}
	}
	if err != nil {
		_ = c.shut(client) // the first error is the one that matters
		return nil, err
	}
	return &session.Session{Invoke: c.crashes.Watch(invoke, c.guard.Fail), Close: func() { _ = c.shut(client) }}, nil
}

// fits returns an error if the target's clients cannot run the workload, so that every operation would fail.
func (c *clients) fits(ctx context.Context) error {
	lack, err := c.binds(ctx)
	switch {
	case lack != nil:
		return fmt.Errorf("%w; choose another workload (--workload, System.Workload)", lack)
	case errors.Is(err, errNoClient), errors.As(err, new(*guard.Panic)):
		return fmt.Errorf("open a client for %s: %w", c.trial.Target, err)
	}
	return nil // opening may succeed later, and is tried for each operation
}

// binds returns what a client lacks that the workload needs, or why none can be opened.
func (c *clients) binds(ctx context.Context) (lack, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.trial.Timeout)
	defer cancel()
	var connects, cannotSwap atomic.Bool // the call may outlive this function
	var optional atomic.Pointer[[]history.Kind]
	workload, lacks := c.trial.Workload.Name(), c.lacks
	deletesRequested := c.trial.Deletes > 0 && !c.trial.args.MayLackDeletes
	defer func() {
		if kinds := optional.Load(); kinds != nil {
			c.optional = *kinds
		}
		c.connects = c.connects || connects.Load()
		if cannotSwap.Load() {
			c.lacks = append(slices.Clip(c.lacks), history.CompareAndSet)
		}
	}()
	return guard.Call(ctx, c.guard, "the target's Open", func(ctx context.Context) (lack error, err error) {
		client, err := c.open(ctx, c.trial.layout.serving[0])
		if err != nil {
			return nil, err
		}
		_, isConnector := client.(Connector)
		connects.Store(isConnector)
		_, onlyReadsAndWrites := capability.OnlyReadsAndWrites(client)
		cannotSwap.Store(onlyReadsAndWrites)
		kinds := capability.Optional(client, workload, lacks)
		if deletesRequested && capability.Inherited(client, workload) {
			kinds = append(kinds, workloadtable.Of(workload).Removal)
		}
		optional.Store(&kinds)
		if _, err := c.trial.bind(client); err != nil {
			lack = fmt.Errorf("%s does not support this workload: %w", c.trial.Target, err)
		}
		return lack, c.shut(client)
	})
}

// A clientSide is a cluster whose addresses go through the clients' links.
type clientSide struct{ cluster.Cluster }

func (c clientSide) Address(node cluster.Node) string { return c.ClientAddress(node, "") }

func (c clientSide) PortAddress(node cluster.Node, port string) string {
	return c.ClientAddress(node, port)
}

func (c clientSide) Dial(ctx context.Context, address string) (net.Conn, error) {
	clientload.Dialing(ctx, address)
	return c.Cluster.Dial(runenv.MarkClient(ctx), address)
}

// Unwrap lets [cluster.As] find the optional interfaces of the run's cluster.
func (c clientSide) Unwrap() cluster.Cluster { return c.Cluster }

// connectAll returns a connected session for each worker, or nil where there is none.
func (c *clients) connectAll(ctx context.Context, home func(worker int) cluster.Node) []*session.Session {
	sessions := make([]*session.Session, c.trial.Concurrency)
	if !c.connects {
		return sessions
	}
	ctx, cancel := context.WithTimeout(ctx, c.trial.limits().Start)
	defer cancel()
	group, ctx := errgroup.WithContext(ctx) // after one failure, the others are likely to fail as slowly
	group.SetLimit(runtime.GOMAXPROCS(0))
	for worker := range sessions {
		group.Go(func() (err error) {
			if ctx.Err() == nil {
				sessions[worker], err = guard.Call(ctx, c.guard, "the client's Connect", func(ctx context.Context) (*session.Session, error) { return c.session(ctx, home(worker), true) })
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		c.trial.tell("could not connect all clients before starting the workload: %v", err)
	}
	return sessions
}
