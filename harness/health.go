package harness

import (
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/guard"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

// health returns the health check of a node, or nil. That of its role comes before that of a suite.
func (r *run) health(node cluster.Node) func(context.Context) error {
	role := xslices.Find(r.Target.Roles, func(role Role) bool { return role.Name == r.layout.Roles[node] })
	switch {
	case role.Health != nil:
		return func(ctx context.Context) error { return role.checkHealth(ctx, r.guard, r.members, node) }
	case r.drivers != nil:
		return r.drivers.Health(node)
	}
	return nil
}

func (r Role) checkHealth(ctx context.Context, g *guard.Guard, c cluster.Cluster, node cluster.Node) error {
	if err := g.Do(ctx, "the Health function of role "+r.Name, func(ctx context.Context) error { return r.Health(ctx, c, node) }); err != nil {
		return fmt.Errorf("the health check of role %s failed: %w", r.Name, err)
	}
	return nil
}

// awaitHealth returns nil once every node passes the health check of its role.
func (s *starter) awaitHealth(ctx context.Context) error {
	for i, role := range s.trial.Target.Roles {
		healthy := s.trial.layout.stages[i]
		healthy.ready = func(_ context.Context, c cluster.Cluster) error {
			ctx, cancel := context.WithTimeout(ctx, recovery.HealthTimeout)
			defer cancel()
			return concurrently.Each(healthy.nodes, func(node cluster.Node) error { return role.checkHealth(ctx, s.guard, c, node) })
		}
		if role.Health == nil {
			continue
		}
		if err := s.pollReady(ctx, healthy); err != nil {
			return s.startError(ctx, err)
		}
	}
	return nil
}

// surveys reports whether the trial must know if a node has a port or is healthy, because no client shows when it is up.
func (r *run) surveys(node cluster.Node) bool {
	hasClient := r.drivers == nil && !r.Target.LeaderOnly && slices.Contains(r.load.Homes(), node)
	return !hasClient || r.health(node) != nil || r.policy().Needs(guarantee.LongFault)
}
