package docker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/moby/moby/api/types/network"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// choosePorts sets the numbers of the node's ports.
func (n *node) choosePorts(ctx context.Context) (err error) {
	n.ports = map[string]int{}
	for i, name := range slices.Concat([]string{""}, n.spec.Ports) {
		n.ports[name] = cmp.Or(n.spec.Services.Hosts[n.name].Ports[name], n.port()+i)
		if n.ports[name] != cluster.ExposedPort {
			continue
		}
		if n.ports[name], err = n.exposedPort(ctx); err != nil {
			return err
		}
	}
	return nil
}

// exposedPort returns the only TCP port that the node's image exposes.
func (n *node) exposedPort(ctx context.Context) (int, error) {
	// The node has no address yet, and its image must not depend on one.
	place := cluster.Place{World: worldName, Node: n.name, Data: data, Roles: n.spec.Roles, Peers: map[cluster.Node]string{}}
	for _, name := range n.spec.Nodes {
		place.Peers[name] = ""
	}
	program, err := n.spec.ProgramAt(place)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", n.name, err)
	}
	image, err := n.imageOf(ctx, program.Container, n.spec.Progress)
	if err != nil {
		return 0, err
	}
	inspected, err := n.engine.api.ImageInspect(ctx, image)
	if err != nil {
		return 0, err
	}
	var ports []int
	if inspected.Config != nil {
		for text := range inspected.Config.ExposedPorts {
			if port, err := network.ParsePort(text); err == nil && port.Proto() == network.TCP {
				ports = append(ports, int(port.Num()))
			}
		}
	}
	if len(ports) == 1 {
		return ports[0], nil
	}
	slices.Sort(ports)
	found := "no TCP port"
	if len(ports) > 0 {
		found = fmt.Sprint("the ports ", ports)
	}
	return 0, fmt.Errorf("service %s lists no port, and its image exposes %s; name the client port in the target file, as in \"nodes: [%[1]s:PORT]\"",
		cmp.Or(n.spec.Services.Names[n.name], n.name), found)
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
				err := c.clients.ConnectAt(cluster.Link{From: cluster.Clients, To: name}, fmt.Sprintf("127.0.0.1:%d", port.Host), c.nodes[name].addresses[port.Node])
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
