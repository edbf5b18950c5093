package leading

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// Functions are those of a target that name leaders. Either may be nil.
type Functions struct {
	Leader      func(context.Context, cluster.Cluster) (cluster.Node, error)
	Leaderships func(context.Context, cluster.Cluster) ([]pacing.Leadership, error)
	Cluster     cluster.Cluster
	Guard       *guard.Guard
}

// Asking returns a query that calls the functions, or nil if there are none.
func (c Config) Asking(f Functions) *Query {
	if f.Leader == nil && f.Leaderships == nil {
		return nil
	}
	return c.newQuery(func(ctx context.Context, aim bool, done func()) (reply, error) {
		return guard.Call(ctx, f.Guard, "the target's Leader", func(ctx context.Context) (reply, error) {
			defer done()
			return f.ask(ctx, aim)
		})
	})
}

// ClaimsOf returns the claims of one node. Asking each node by itself gives each answer a time of its own.
func (l Functions) ClaimsOf(ctx context.Context, node cluster.Node) ([]pacing.Leadership, error) {
	l.Cluster = membership.Only(l.Cluster, []cluster.Node{node})
	return guard.Call(ctx, l.Guard, "the target's Leaderships", l.listClaims)
}

// ask asks the target for all claims and, if aim is set or it cannot list them, for its Leader.
func (l Functions) ask(ctx context.Context, aim bool) (answer reply, err error) {
	lists := l.Leaderships != nil
	if lists && (!aim || l.Leader == nil) {
		answer.claims, err = l.listClaims(ctx)
		return answer, err
	}
	var listing sync.WaitGroup
	if lists {
		listing.Go(func() { answer.claims, _ = l.listClaims(ctx) }) // Leader's error is the one to report
	}
	answer.preferred, err = l.Leader(ctx, l.Cluster)
	listing.Wait()
	if !slices.ContainsFunc(answer.claims, func(claim pacing.Leadership) bool { return claim.Node == answer.preferred }) {
		answer.claims = append(answer.claims, pacing.Leadership{Node: answer.preferred})
	}
	return answer, err
}

func (l Functions) listClaims(ctx context.Context) (claims []pacing.Leadership, err error) {
	defer l.Guard.Recover("the target's Leaderships", &err)
	return l.Leaderships(ctx, l.Cluster)
}

// Probing returns a query that reads the nodes' probes, or nil if those name no leader of the healthy cluster.
func (c Config) Probing(ctx context.Context, nodes cluster.Cluster, probe func(context.Context, cluster.Node) (history.NodeState, error)) *Query {
	query := c.newQuery(probedLeaders(nodes, probe))
	query.Measure(ctx)
	if len(query.Healthy) == 0 {
		return nil
	}
	return query
}

// probedLeaders returns a source that probes every running node. It stops waiting for answers a little
// before the deadline, because a node that hangs must not hide the others.
func probedLeaders(c cluster.Cluster, probe func(context.Context, cluster.Node) (history.NodeState, error)) source {
	return func(ctx context.Context, _ bool, done func()) (reply, error) {
		defer done()
		if deadline, ok := ctx.Deadline(); ok {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*9/10)
			defer cancel()
		}
		nodes := slices.DeleteFunc(c.Nodes(), func(node cluster.Node) bool { return c.State(node) != cluster.Running })
		claims := concurrently.Map(nodes, func(node cluster.Node) (claim pacing.Leadership) {
			if state, err := probe(ctx, node); err == nil && state.Leader {
				claim = pacing.Leadership{Node: node, Shard: state.Group, Term: state.Term}
			}
			return claim
		})
		return reply{claims: claims}, nil
	}
}
