package netns

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agents"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/harness/cluster/netns/internal/host"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

type nodes = lifecycle.Nodes[*run, *node]

// namespaces is a worlds.Metered.
type namespaces struct {
	nodes
	agents.Injector[*run, *node]
	spec     cluster.Spec
	dir      claimed.Dir
	hub      *host.Host
	machines map[cluster.Node]*machine // of the nodes, and of cluster.Clients if their links may be faulted
	names    map[string]*machine       // by host name
	spare    lifecycle.AddressPool

	proxies  *proxy.Network
	forwards map[string]*forward // by loopback address
	direct   *Network            // no fault affects it
	clients  *Network            // the same as direct unless client links may be faulted

	closing  sync.Once
	closeErr error
}

func (c *namespaces) Nodes() []cluster.Node { return slices.Clone(c.spec.Nodes) }

func (c *namespaces) Role(name cluster.Node) string { return c.spec.Roles[name] }

func (c *namespaces) Start(ctx context.Context, name cluster.Node) error {
	return c.Act(ctx, "start", name, (*node).start)
}

func (c *namespaces) SetClock(ctx context.Context, name cluster.Node, clock cluster.Clock) error {
	return c.Act(ctx, "set the clock of", name, func(n *node, ctx context.Context) error {
		if !slices.Contains(c.spec.Faults, cluster.ClockFault) && clock != (cluster.Clock{}) {
			return errors.New("clock faults were not enabled when the cluster was built")
		}
		_, err := n.agent.Do(ctx, agent.Request{Clock: &agent.ClockRequest{Clock: clock}})
		return err
	})
}

func (c *namespaces) Collect(ctx context.Context, name cluster.Node, dir string, patterns ...string) error {
	return c.Act(ctx, "copy the data of", name, func(n *node, _ context.Context) error {
		defer n.life.Hold()()
		return n.dir.Collect(ctx, dir, patterns)
	})
}

// Activity implements worlds.Metered.
func (c *namespaces) Activity(ctx context.Context) (worlds.Activity, error) {
	activity, err := c.Links.Activity(ctx, slices.Sorted(maps.Keys(c.machines)))
	for name, disk := range activity.Disks {
		activity.Disks[name] = c.nodes[name].dir.Usage(disk.DiskActivity, disk.Changed, disk.Lost)
	}
	return activity, err
}

func (c *namespaces) Means(fault cluster.Fault) string { return c.hello().Means[injectedAs(fault)] }

// hello returns what the agents can do. They all run on the same kernel.
func (c *namespaces) hello() agent.Response { return c.machines[c.spec.Nodes[0]].hello }

func (c *namespaces) Close() error {
	c.closing.Do(func() { c.closeErr = c.close() })
	return c.closeErr
}

func (c *namespaces) close() (err error) {
	for _, n := range c.nodes {
		n.life.Retire()
	}
	if c.hub != nil {
		err = c.hub.Close()
	}
	for _, n := range c.nodes {
		n.life.Wait()
	}
	for _, m := range c.machines {
		m.close()
	}
	c.proxies.Close()
	for _, f := range c.forwards {
		f.close()
	}
	if c.dir.Path != "" {
		err = errors.Join(err, c.dir.Remove())
	}
	return err
}
