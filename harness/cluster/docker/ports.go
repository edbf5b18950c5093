package docker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker/agent"
)

// peersPort is the port of the peers in a provisional place. It differs from the node's own ports, so
// that defaultPort can see which of them a program uses.
const peersPort = usualPort - 1

// choosePorts sets the numbers of the node's ports.
func (n *node) choosePorts(ctx context.Context) (err error) {
	n.ports = map[string]int{}
	chosen := n.spec.Services.Hosts[n.name].Ports
	for i, name := range slices.Concat([]string{""}, n.spec.Ports) {
		n.ports[name] = cmp.Or(chosen[name], n.port()+i)
		if n.ports[name] != cluster.ExposedPort {
			continue
		}
		if n.ports[name], err = n.exposedPort(ctx); err != nil {
			return err
		}
	}
	if n.spec.Services.Port == 0 && chosen[""] == 0 {
		n.ports[""], err = n.defaultPort(ctx)
	}
	return err
}

// provisionalPlace returns a place for a node that has no address yet. What the node's container is
// created from must not depend on the addresses.
func (n *node) provisionalPlace(portOfPeers int) cluster.Place {
	addresses := map[cluster.Node]netip.Addr{}
	for i, name := range n.spec.Nodes {
		addresses[name] = netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 1)})
	}
	place := agent.Places(worldName, n.spec, n.port(), addresses)[n.name]
	for name, address := range addresses {
		place.Peers[name] = netip.AddrPortFrom(address, uint16(portOfPeers)).String()
	}
	return place
}

// provisionalProgram returns the node's program at a provisional place, and the configuration of its
// image. That is empty if the program has no image.
func (n *node) provisionalProgram(ctx context.Context) (program cluster.Program, config imageConfig, err error) {
	if program, err = n.spec.ProgramAt(n.provisionalPlace(peersPort)); err != nil {
		return program, config, fmt.Errorf("%s: %w", n.name, err)
	}
	if program.Container.Image == "" {
		return program, config, nil
	}
	image, err := n.imageOf(ctx, program.Container, n.spec.Progress)
	if err == nil {
		config, err = n.engine.imageConfig(ctx, image)
	}
	return program, config, err
}

// defaultPort returns the main port of a node whose target names none: the lowest TCP port that its
// image exposes, unless its program refers to the usual ports.
func (n *node) defaultPort(ctx context.Context) (int, error) {
	if n.custom != nil {
		return cmp.Or(n.custom.described.port, usualPort), nil
	}
	program, image, err := n.provisionalProgram(ctx)
	if err != nil || len(image.ports) == 0 {
		return usualPort, err
	}
	texts := slices.Concat(program.Args, program.Init.Args, program.Env, image.entrypoint, image.cmd, image.env)
	for _, files := range []map[string][]byte{program.Files, program.Init.Files, program.Container.Files} {
		for _, content := range files {
			texts = append(texts, string(content))
		}
	}
	numbers := strings.FieldsFunc(strings.Join(texts, " "), func(r rune) bool { return r < '0' || r > '9' })
	for _, port := range n.ports {
		if slices.Contains(numbers, strconv.Itoa(port)) || slices.Contains(image.ports, port) {
			return usualPort, nil
		}
	}
	if len(image.ports) > 1 && slices.Contains(numbers, strconv.Itoa(peersPort)) { // It may look up its own address among the peers.
		return usualPort, nil
	}
	return image.ports[0], nil
}

// exposedPort returns the only TCP port that the node's image exposes.
func (n *node) exposedPort(ctx context.Context) (int, error) {
	_, image, err := n.provisionalProgram(ctx)
	if err != nil {
		return 0, err
	}
	ports := image.ports
	if len(ports) == 1 {
		return ports[0], nil
	}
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
