package netns

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/harness/cluster/netns/internal/host"
	"github.com/rashomon-io/rashomon/harness/internal/claimed"
)

type nodes = lifecycle.Nodes[*run, *node]

// namespaces is a cluster.Metered.
type namespaces struct {
	nodes
	spec     cluster.Spec
	dir      claimed.Dir
	hub      *host.Host
	machines map[cluster.Node]*machine // of the nodes, and of cluster.Clients if their links may be faulted
	names    map[string]netip.Addr     // by host name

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

func (c *namespaces) SetLinks(ctx context.Context, links []cluster.Link, condition cluster.Condition) error {
	return c.links().Set(ctx, links, condition)
}

func (c *namespaces) links() agent.Links {
	return agent.Links{
		Clients: proxy.NewNetwork(), // agents handle the clients' links too
		Faults:  cluster.Faults,     // and have all capabilities in the user namespace
		Address: func(name cluster.Node) (ip netip.Addr) {
			if m := c.machines[name]; m != nil {
				ip = m.ip
			}
			return ip
		},
		Agent: func(name cluster.Node) *agent.Client { return c.machines[name].agent },
	}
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

func (c *namespaces) HarmDisk(ctx context.Context, name cluster.Node, harm cluster.Harm) error {
	return c.Act(ctx, "inject a disk fault on", name, func(n *node, ctx context.Context) error {
		defer n.life.Hold()()
		if err := n.life.AtRest(); harm.AtRest() && err != nil {
			return err
		}
		_, err := n.agent.Do(ctx, agent.Request{Disk: &agent.DiskRequest{Harm: harm}})
		return err
	})
}

func (c *namespaces) Signal(ctx context.Context, name cluster.Node, process string, signal syscall.Signal) error {
	return c.Act(ctx, "signal processes on", name, func(n *node, ctx context.Context) error {
		if signal == syscall.SIGKILL {
			n.life.Hit()
		}
		return n.agent.Signal(ctx, process, signal)
	})
}

func (c *namespaces) Collect(ctx context.Context, name cluster.Node, dir string, patterns ...string) error {
	return c.Act(ctx, "copy the data of", name, func(n *node, _ context.Context) error {
		defer n.life.Hold()()
		return n.dir.Collect(ctx, dir, patterns)
	})
}

// Activity implements cluster.Metered.
func (c *namespaces) Activity(ctx context.Context) (cluster.Activity, error) {
	activity, err := c.links().Activity(ctx, slices.Sorted(maps.Keys(c.machines)))
	for name, disk := range activity.Disks {
		activity.Disks[name] = c.nodes[name].dir.Usage(disk.DiskActivity, disk.Changed)
	}
	return activity, err
}

// Linked returns nil, because every address of a node is behind its links.
func (c *namespaces) Linked() error { return nil }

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
