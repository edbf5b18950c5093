package docker

import (
	"context"
	"net"
	"net/netip"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/forward"
)

// forwardPorts creates the addresses at which the harness and clients reach the nodes.
func (c *containers) forwardPorts(context.Context) error {
	direct, front, err := c.forwards.AddAll(c.spec, func(name cluster.Node, port string) forward.Port {
		n := c.nodes[name]
		return n.publishedPort(n.ports[port])
	})
	c.Direct, c.Front = direct.Of, front
	return err
}

// Dial implements cluster.Cluster.
func (c *containers) Dial(ctx context.Context, address string) (net.Conn, error) {
	return c.forwards.Dial(ctx, address)
}

func (n *node) publishedPort(number int) forward.Port {
	refuses := func(ctx context.Context) bool {
		port := number
		if port == n.ports[""] {
			port = n.listeningPort()
		}
		address := netip.AddrPortFrom(n.IP(), uint16(port))
		return n.agent.Refuses(ctx, address.String()) && !n.power.Silent()
	}
	current := func() string { return n.published(number) }
	return forward.Port{Node: n.name, Published: current(), Current: current, Refuses: refuses}
}

// refuseClients is called when the node is down. Without power, it does not even refuse.
func (n *node) refuseClients() {
	if !n.power.Silent() {
		n.forwards.Refuse(n.name)
	}
}
