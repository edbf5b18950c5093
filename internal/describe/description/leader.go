package description

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A LeaderQuery asks one node whether it leads.
type LeaderQuery struct {
	// Ask returns the node's claims to lead, or none if it says that it does not. It is called for all nodes at once.
	Ask func(context.Context, cluster.Cluster, cluster.Node) ([]harness.Leadership, error)
	// AtMainPort means that the query goes to the node's main port, so the node must run and listen. A command, by
	// contrast, may answer for a node that is paused or down.
	AtMainPort bool
}

// patientPercent is how much of its time a query waits for slow nodes. The rest lets the other nodes' answers reach the caller.
const patientPercent = 80

// HasLeader reports whether the system or one of its roles has a leader query.
func (s System) HasLeader() bool {
	return s.Leader != nil || slices.ContainsFunc(s.Roles, func(r Role) bool { return r.Leader != nil })
}

// queryOf returns the query for the nodes of a role, or nil.
func (s System) queryOf(role Role) *LeaderQuery {
	if role.Leader != nil || role.Dependency {
		return role.Leader
	}
	return s.Leader
}

// leaderships is harness.Target.Leaderships. It returns the claims, highest term first. A node that fails to answer is an
// error only if no other node leads.
func (s System) leaderships(ctx context.Context, c cluster.Cluster) ([]harness.Leadership, error) {
	nodes := xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return s.isAsked(c, node) })
	var claims []harness.Leadership
	var failure error
	for i, answer := range s.askAll(ctx, c, nodes) {
		if answer.err != nil {
			failure = fmt.Errorf("%s: %w", nodes[i], answer.err)
		} else {
			claims = append(claims, answer.claims...)
		}
	}
	switch {
	case len(claims) > 0:
		slices.SortStableFunc(claims, func(a, b harness.Leadership) int { return cmp.Compare(b.Term, a.Term) })
		return claims, nil
	case failure != nil: // That node may lead, so this is not ErrNoLeader.
		return nil, fmt.Errorf("no node reports being the leader; %w", failure)
	case len(nodes) == 0:
		return nil, leadership.ErrNoLeader
	}
	return nil, fmt.Errorf("%w; %s reports that it is not the leader", leadership.ErrNoLeader, nodes[0])
}

// isAsked reports whether the leader query goes to a node.
func (s System) isAsked(c cluster.Cluster, node cluster.Node) bool {
	query := s.queryOf(s.roleOf(c, node))
	return query != nil && (!query.AtMainPort || c.State(node) == cluster.Running)
}

type leaderAnswer struct {
	claims []harness.Leadership
	err    error
}

// askAll asks the nodes at once, and returns their answers in order.
func (s System) askAll(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) []leaderAnswer {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*patientPercent/100)
		defer cancel()
	}
	pending := xslices.Map(nodes, func(node cluster.Node) chan leaderAnswer {
		answer := make(chan leaderAnswer, 1)
		go func() { answer <- s.ask(ctx, c, node) }()
		return answer
	})
	return xslices.Map(pending, func(answer chan leaderAnswer) leaderAnswer {
		select {
		case arrived := <-answer:
			return arrived
		case <-ctx.Done():
		}
		if len(answer) > 0 { // It arrived while an earlier node hung.
			return <-answer
		}
		return leaderAnswer{err: ctx.Err()}
	})
}

// ask asks one node. A role with a query has leaders of its own, so its name becomes part of each shard's.
func (s System) ask(ctx context.Context, c cluster.Cluster, node cluster.Node) leaderAnswer {
	role := s.roleOf(c, node)
	if role.Leader == nil {
		claims, err := s.Leader.Ask(ctx, c, node)
		return leaderAnswer{claims, err}
	}
	claims, err := role.Leader.Ask(ctx, c, node)
	for i, claim := range claims {
		claims[i].Shard = strings.TrimSuffix(role.Name+"/"+claim.Shard, "/")
	}
	return leaderAnswer{claims, err}
}
