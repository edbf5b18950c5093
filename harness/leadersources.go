package harness

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// queriedLeaders returns the query that asks the target's own functions, or nil if it has none.
func queriedLeaders(t *trialPlan, c cluster.Cluster, g *guard.Guard) *leaderQuery {
	if t.Target.Leader == nil && t.Target.Leaderships == nil {
		return nil
	}
	return newLeaderQuery(t, func(ctx context.Context, aim bool, done func()) (leaderAnswer, error) {
		return guard.Call(ctx, g, "the target's Leader", func(ctx context.Context) (leaderAnswer, error) {
			defer done()
			return targetLeaders{&t.Target, c, g}.ask(ctx, aim)
		})
	})
}

// targetLeaders calls the target's functions that name leaders.
type targetLeaders struct {
	target  *Target
	cluster cluster.Cluster
	guard   *guard.Guard
}

// ask asks the target for all claims and, if aim is set or it cannot list them, for its Leader.
func (l targetLeaders) ask(ctx context.Context, aim bool) (answer leaderAnswer, err error) {
	lists := l.target.listsLeaders()
	if lists && (!aim || l.target.Leader == nil) {
		answer.claims, err = l.listClaims(ctx)
		return answer, err
	}
	var listing sync.WaitGroup
	if lists {
		listing.Go(func() { answer.claims, _ = l.listClaims(ctx) }) // Leader's error is the one to report
	}
	answer.preferred, err = l.target.Leader(ctx, l.cluster)
	listing.Wait()
	if !slices.ContainsFunc(answer.claims, func(claim pacing.Leadership) bool { return claim.Node == answer.preferred }) {
		answer.claims = append(answer.claims, pacing.Leadership{Node: answer.preferred})
	}
	return answer, err
}

func (l targetLeaders) listClaims(ctx context.Context) (claims []pacing.Leadership, err error) {
	defer l.guard.Recover("the target's Leaderships", &err)
	all, err := l.target.Leaderships(ctx, l.cluster)
	return xslices.Map(all, func(claim Leadership) pacing.Leadership { return pacing.Leadership(claim) }), err
}

// observedLeaders returns a query that reads the nodes' logs or, failing that, their probes. It returns
// nil if neither names leaders. The caller must call release when the faults are over.
func (d *deployment) observedLeaders(ctx context.Context) (query *leaderQuery, release func()) {
	if d.trial.Target.Elected != nil && !d.trial.isShared() {
		logged := &loggedLeader{elected: d.trial.Target.Elected, nodes: d.members.Nodes, logs: logsIn(d.files).NewReader()}
		return newLeaderQuery(d.trial, func(_ context.Context, _ bool, done func()) (leaderAnswer, error) {
			defer done()
			claims, err := logged.leaders()
			return leaderAnswer{claims: claims}, err
		}), logged.close
	}
	if d.sampler == nil || len(d.trial.needs()) == 0 {
		return nil, func() {}
	}
	query = newLeaderQuery(d.trial, probedLeaders(d.members, d.sampler.Read))
	query.measure(ctx)
	if len(query.healthy) == 0 { // the probe has no leader field
		return nil, func() {}
	}
	return query, func() {}
}

// probedLeaders returns a source that probes every running node. It stops waiting for answers a little
// before the deadline, because a node that hangs must not hide the others.
func probedLeaders(c cluster.Cluster, probe func(context.Context, cluster.Node) (NodeState, error)) leaderSource {
	return func(ctx context.Context, _ bool, done func()) (leaderAnswer, error) {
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
		return leaderAnswer{claims: claims}, nil
	}
}
