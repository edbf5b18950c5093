package nemesis

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// chooseGroup limits the episodes of a system with several groups to one: a random group under test that has a leader, or
// else the one that serves the clients.
func (d *director) chooseGroup(ctx context.Context) {
	groups := d.topology.Groups(d.stage.Cluster.Nodes())
	if len(groups) < 2 {
		return
	}
	leaders := layoutOf(ctx, d.stage).leaders
	if len(leaders) == 0 && d.stage.Leader != nil {
		leaders = append(leaders, d.queryLeader(ctx))
	}
	led := xslices.Filter(groups, func(g topology.Group) bool { return !g.Dependency && len(among(leaders, g.Nodes)) > 0 })
	if len(led) > 0 {
		d.group = led[d.stage.Rand.IntN(len(led))].Nodes
		return
	}
	d.group = xslices.Find(groups, func(g topology.Group) bool { return g.Serves }).Nodes
	d.stage.Leader, d.stage.Leaders = nil, nil // Nobody in that group leads.
}

// nodes returns the nodes among which episodes choose their victims, and cause elections.
func (d *director) nodes() []cluster.Node {
	if d.group == nil {
		return d.stage.Cluster.Nodes()
	}
	return d.present(d.group)
}

// scopeOf returns the scope of an episode's fault. A fault on links also hits the victims' links to other groups.
func (d *director) scopeOf(p pick) scope {
	if d.group == nil || p.family.On != history.OnLinks {
		return scope{nodes: d.group}
	}
	return scope{nodes: d.group, others: without(d.stage.Cluster.Nodes(), d.group)}
}
