package harness

import (
	"context"
	"errors"
	"io"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/exits"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// visit starts the cluster, and calls the Visit of the trial's caller in place of the phases.
func (t *trialPlan) visit(ctx context.Context) error {
	visit := func(ctx context.Context, d *deployment) error {
		return exits.WhyNot(ctx, t.args.Visit(ctx, d.forCaller()))
	}
	left, err := newSite(t).visit(ctx, visit)
	if left == nil {
		if next, again := t.fallBack(err); again {
			left, err = newSite(next).visit(ctx, visit)
		}
	}
	return errors.Join(err, left)
}

func (d *deployment) forCaller() caller.Deployment {
	t := d.trial
	visited := caller.Deployment{
		World: t.World.Name(), Seed: t.Seed, Cluster: d.members, Topology: t.layout.Topology, Guard: d.guard, Secrets: t.secrets,
		Clients:         d.clients.forCaller(),
		StartTime:       d.measured.Startup,
		RecoveryTimeout: d.waits.Recovery(),
		Health:          healthChecks{roles: t.Target.Roles, roleOf: t.layout.Roles, cluster: d.members, guard: d.guard}.of,
		OnCrash: func(report func(history.Event, bool)) {
			d.watch.RecordBy(func(crash history.Event) { report(crash, exits.MayBeAllowed(crash)) })
		},
	}
	if d.leaders != nil {
		visited.AskLeader = func(ctx context.Context) (cluster.Node, error) {
			if t.Timeouts.Leader == 0 {
				d.leaders.Measure(ctx)
			}
			return d.leaders.Leader(ctx)
		}
	}
	return visited
}

func (c *clients) forCaller() caller.Clients {
	return caller.Clients{
		Nodes: c.trial.layout.serving, Lacks: c.lacks, Timeout: c.trial.Timeout,
		Open: func(ctx context.Context, node cluster.Node) (io.Closer, error) { return c.open(ctx, node) },
		Shut: func(client io.Closer) error { return c.shut(client) },
		Session: func(ctx context.Context, workload capability.Workload, node cluster.Node) (*session.Session, error) {
			return c.forWorkload(workload.(Workload)).session(ctx, node, false)
		},
	}
}
