package netns

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/localport"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// A forward leads from a port on the machine's loopback interface to a port of a node.
type forward struct {
	address     string // on loopback
	destination string // in the cluster's network
	from        *Network
	door        *proxy.Door
	reservation io.Closer
}

// An endpoint is a node's port. The main port has no name.
type endpoint struct {
	node cluster.Node
	port string
}

// forwards has the *forward of each loopback address, for all clusters of this process.
var forwards sync.Map

// forward gives every port of every node its loopback addresses.
func (c *namespaces) forward() error {
	c.forwards = map[string]*forward{}
	c.direct = &Network{host: c.hub, loopback: map[endpoint]string{}}
	c.clients = c.direct
	if err := c.forwardFrom(c.direct); err != nil {
		return err
	}
	if m := c.machines[cluster.Clients]; m != nil {
		c.clients = &Network{host: m.host, loopback: map[endpoint]string{}}
		return c.forwardFrom(c.clients)
	}
	return nil
}

func (c *namespaces) forwardFrom(network *Network) error {
	for name, n := range c.nodes {
		place := c.spec.Services.Apply(n.place)
		destinations := map[string]string{"": place.Peers[name]}
		for port, addresses := range place.Ports {
			destinations[port] = addresses.Public
		}
		for port, destination := range destinations {
			address, reservation, err := localport.Reserve()
			if err != nil {
				return fmt.Errorf("reserve a loopback port for %s: %w", name, err)
			}
			door := c.proxies.Door(cluster.Link{From: cluster.Clients, To: name}, address, destination).Through(c.dialer(network), c.prober(destination))
			f := &forward{address: address, destination: destination, from: network, door: door, reservation: reservation}
			n.doors = append(n.doors, door)
			network.loopback[endpoint{name, port}], c.forwards[address] = address, f
			forwards.Store(address, f)
		}
	}
	return nil
}

func (f *forward) close() {
	forwards.Delete(f.address)
	f.reservation.Close()
}

func (c *namespaces) Address(name cluster.Node) string { return c.PortAddress(name, "") }

func (c *namespaces) PortAddress(name cluster.Node, port string) string {
	return c.direct.loopback[endpoint{name, port}]
}

func (c *namespaces) ClientAddress(name cluster.Node, port string) string {
	return c.clients.loopback[endpoint{name, port}]
}

// Dial also accepts the nodes' own addresses and host names. It never uses the machine's network.
func (c *namespaces) Dial(ctx context.Context, address string) (net.Conn, error) {
	if f := c.forwards[address]; f != nil {
		conn, err := c.dialer(f.from)(ctx, f.destination)
		if err == nil {
			f.door.Reached()
		}
		return conn, err
	}
	from := c.direct
	if runenv.IsClient(ctx) {
		from = c.clients
	}
	return c.dialer(from)(ctx, address)
}
