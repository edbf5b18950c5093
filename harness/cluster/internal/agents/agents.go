// Package agents implements the parts of a cluster that are the same in every world whose nodes
// have an agent.
package agents

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// A Host is a network namespace with an agent.
type Host interface {
	Agent() *agent.Client
	IP() netip.Addr
}

// Links returns the links between the hosts, which may be added to the map later.
func Links[H Host](hosts map[cluster.Node]H, clients *proxy.Network, faults []cluster.Fault) agent.Links {
	return agent.Links{
		Clients: clients, Faults: faults,
		Address: func(name cluster.Node) (ip netip.Addr) {
			if host, ok := hosts[name]; ok {
				ip = host.IP()
			}
			return ip
		},
		Agent: func(name cluster.Node) *agent.Client { return hosts[name].Agent() },
	}
}

// Lacks returns what [agent.Lacks.Learn] needs to know about the faults. The function why returns
// the reason that a fault cannot be injected, or "" if it can.
func Lacks(faults []cluster.Fault, why func(cluster.Fault) string) map[cluster.Fault]error {
	lacks := map[cluster.Fault]error{}
	for _, fault := range faults {
		lacks[fault] = nil
		if reason := why(fault); reason != "" {
			lacks[fault] = errors.New(reason)
		}
	}
	return lacks
}

// A Node is a Host that runs the target's program.
type Node[R lifecycle.Run] interface {
	Host
	Life() *lifecycle.Node[R]
	Place() cluster.Place
}

// An Injector injects faults through the nodes' agents. A world's cluster embeds it.
type Injector[R lifecycle.Run, N Node[R]] struct {
	Members lifecycle.Nodes[R, N]
	Links   agent.Links
}

// SetLinks implements cluster.Injector.
func (i Injector[R, N]) SetLinks(ctx context.Context, links []cluster.Link, condition cluster.Condition) error {
	return i.Links.Set(ctx, links, condition)
}

// SetPortLinks implements portlinks.Setter.
func (i Injector[R, N]) SetPortLinks(ctx context.Context, links []cluster.Link, port string, condition cluster.Condition) error {
	number := func(name cluster.Node) uint16 {
		address, _ := netip.ParseAddrPort(i.listens(name, port)) // A world's places are well formed.
		return address.Port()
	}
	return concurrently.Each(links, func(link cluster.Link) error {
		request := agent.LinksRequest{Peers: []netip.Addr{i.Links.Address(link.From)}, Condition: condition, Ports: [2]uint16{number(link.To), number(link.From)}}
		_, err := i.Links.Agent(link.To).Do(ctx, agent.Request{Links: &request})
		return err
	})
}

// listens returns the address of a node's port. The main port has no name.
func (i Injector[R, N]) listens(name cluster.Node, port string) string {
	place := i.Members[name].Place()
	return cmp.Or(place.Ports[port].Listen, place.Listen)
}

// Hold implements sites.Holder.
func (i Injector[R, N]) Hold(h sites.Hold) (release func()) {
	return i.Links.Hold(h.Resolve(i.listens))
}

// Linked returns nil, because every address of a node is behind its links.
func (Injector[R, N]) Linked() error { return nil }

// SetClock implements cluster.Injector.
func (i Injector[R, N]) SetClock(ctx context.Context, name cluster.Node, clock cluster.Clock) error {
	return i.Members.Act(ctx, "set the clock of", name, func(n N, ctx context.Context) error {
		_, err := n.Agent().Do(ctx, agent.Request{Clock: &agent.ClockRequest{Clock: clock}})
		return err
	})
}

// HarmDisk implements cluster.Injector.
func (i Injector[R, N]) HarmDisk(ctx context.Context, name cluster.Node, harm cluster.Harm) error {
	return i.Members.Act(ctx, "inject a disk fault on", name, func(n N, ctx context.Context) error {
		defer n.Life().Hold()() // so that it does not start meanwhile
		if err := n.Life().AtRest(); harm.AtRest() && err != nil {
			return err
		}
		if err := Disk(n)(ctx, harm); err != nil {
			return err
		}
		n.Life().Disk.Note(harm)
		return nil
	})
}

// Signal implements cluster.Injector.
func (i Injector[R, N]) Signal(ctx context.Context, name cluster.Node, process string, signal syscall.Signal) error {
	return i.Members.Act(ctx, "signal processes on", name, func(n N, ctx context.Context) error {
		if signal == syscall.SIGKILL {
			n.Life().Hit()
		}
		return n.Agent().Signal(ctx, process, signal)
	})
}

// Sync returns a function that makes the host's disk durable, or does nothing if disk faults are not enabled.
func Sync(ctx context.Context, host Host, enabled bool) func() error {
	return func() error {
		if !enabled {
			return nil
		}
		return Disk(host)(ctx, cluster.Synced)
	}
}

// Disk returns a function that sends a disk fault, or a step of a power loss, to the host's agent.
func Disk(host Host) func(context.Context, cluster.Harm) error {
	return func(ctx context.Context, harm cluster.Harm) error {
		_, err := host.Agent().Do(ctx, agent.Request{Disk: &agent.DiskRequest{Harm: harm}})
		return err
	}
}
