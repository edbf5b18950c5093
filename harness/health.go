package harness

import (
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// healthChecks finds the health check of each node.
type healthChecks struct {
	roles   []Role
	roleOf  map[cluster.Node]string
	cluster cluster.Cluster
	guard   *guard.Guard
	drivers *phases.Drivers // nil if the target has none
}

// of returns the health check of a node, or nil. That of its role comes before that of a suite.
func (h healthChecks) of(node cluster.Node) func(context.Context) error {
	role := xslices.Find(h.roles, func(role Role) bool { return role.Name == h.roleOf[node] })
	switch {
	case role.Health != nil:
		return func(ctx context.Context) error { return role.healthCheck(h.guard)(ctx, h.cluster, node) }
	case h.drivers != nil:
		return h.drivers.Health(node)
	}
	return nil
}

// healthCheck returns the role's Health, which must not be nil, under a guard and with errors that name the role.
func (r Role) healthCheck(g *guard.Guard) func(context.Context, cluster.Cluster, cluster.Node) error {
	return func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
		if err := g.Do(ctx, "the Health function of role "+r.Name, func(ctx context.Context) error { return r.Health(ctx, c, node) }); err != nil {
			return fmt.Errorf("the health check of role %s failed: %w", r.Name, err)
		}
		return nil
	}
}

// surveyed returns the nodes of which the trial must know if they have a port or are healthy, because no client shows
// when they are up.
func (t *trialPlan) surveyed(nodes *recovery.Nodes) []cluster.Node {
	clientsStay := t.Target.Drivers == nil && !t.Target.LeaderOnly
	return xslices.Filter(nodes.Load.Members.Nodes(), func(node cluster.Node) bool {
		hasClient := clientsStay && slices.Contains(nodes.Load.Homes(), node)
		return !hasClient || nodes.Health(node) != nil || t.policy.Needs(guarantee.LongFault)
	})
}
