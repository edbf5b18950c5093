package docker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
)

// choosePorts sets the numbers of the node's ports.
func (n *node) choosePorts(ctx context.Context) (err error) {
	describedPort := 0
	if n.custom != nil {
		describedPort = cmp.Or(n.custom.described.port, usualPort)
	}
	n.ports, err = containerrules.Ports(n.spec, n.name, describedPort, func() (program cluster.Program, image imagefiles.Image, err error) {
		if program, err = n.spec.ProgramAt(n.provisionalPlace(containerrules.PeersPort)); err != nil {
			return program, image, fmt.Errorf("%s: %w", n.name, err)
		}
		if program.Container.Image == "" {
			return program, image, nil
		}
		name, err := n.imageOf(ctx, program.Container, n.spec.Progress)
		if err == nil {
			image, err = n.engine.imageConfig(ctx, name)
		}
		return program, image, err
	})
	return err
}

// provisionalPlace returns a place for a node that has no address yet. What the node's container is
// created from must not depend on the addresses.
func (n *node) provisionalPlace(portOfPeers int) cluster.Place {
	return provisionalPlace(n.spec, n.name, n.port(), portOfPeers)
}

func provisionalPlace(spec cluster.Spec, node cluster.Node, port, portOfPeers int) cluster.Place {
	addresses := map[cluster.Node]netip.Addr{}
	for i, name := range spec.Nodes {
		addresses[name] = netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 1)})
	}
	place := agent.Places(worldName, spec, port, addresses)[node]
	for name, address := range addresses {
		place.Peers[name] = netip.AddrPortFrom(address, uint16(portOfPeers)).String()
	}
	return place
}

// portNumbers returns the ports of the node that this machine must reach.
func (n *node) portNumbers() []int {
	ports := slices.Collect(maps.Values(n.ports))
	for _, port := range n.spec.Services.Hosts[n.name].Published {
		ports = append(ports, port.Node)
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// withOwnPorts gives every address in a place the port number that its node really uses.
func (c *containers) withOwnPorts(place cluster.Place) cluster.Place {
	place.Public = map[cluster.Node]map[string]string{}
	for name, n := range c.nodes {
		address := func(port string) string { return netip.AddrPortFrom(n.ip, uint16(n.ports[port])).String() }
		place.Peers[name], place.Public[name] = address(""), map[string]string{}
		for _, port := range c.spec.Ports {
			place.Public[name][port] = address(port)
		}
	}
	place.Listen = place.Peers[place.Node]
	for port, address := range place.Public[place.Node] {
		place.Ports[port] = cluster.Port{Listen: address, Public: address}
	}
	return place
}

// publishPorts opens the fixed ports on loopback. The harness serves them itself, so that they cross the
// links of clients, and are on this machine even if the engine is not.
func (c *containers) publishPorts(context.Context) error {
	for _, required := range []bool{true, false} { // If nodes ask for the same port, an optional one gives way.
		for _, name := range c.spec.Nodes {
			for _, port := range c.spec.Services.Hosts[name].Published {
				if port.Required != required {
					continue
				}
				err := c.forwards.AddFixed(port.Host, c.nodes[name].publishedPort(port.Node))
				service := cmp.Or(c.spec.Services.Names[name], name)
				switch {
				case err != nil && required:
					return fmt.Errorf("cannot publish port %d, which service %s advertises to clients: %w; stop the program or trial that uses it", port.Host, service, err)
				case err != nil:
					c.report("port %d of service %s is not published: %v", port.Host, service, err)
				}
			}
		}
	}
	return nil
}
