package docker

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"syscall"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"github.com/vishvananda/netlink"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// minRouteBits is the shortest prefix of a route that a subnet can collide with. Shorter ones are
// default routes, or the halves into which VPNs split them.
const minRouteBits = 8

// createNetwork creates the cluster's network, with the subnet of its services if that is free.
func (c *containers) createNetwork(ctx context.Context) error {
	if c.network != "" { // the user's
		return nil
	}
	c.network = c.session.name("network")
	options := client.NetworkCreateOptions{Driver: "bridge", Labels: c.session.labels()}
	if subnet := c.spec.Services.Subnet; subnet.Prefix.IsValid() {
		err := c.createSubnet(ctx, subnet, options)
		if err == nil {
			return nil
		}
		if subnet.Required {
			return fmt.Errorf("cannot use the subnet %s for the services' static addresses: %w", subnet.Prefix, err)
		}
		c.report("the services get automatic addresses instead of static ones in %s: %v", subnet.Prefix, err)
	}
	if c.changesAddresses() {
		return c.createAssignable(ctx, options)
	}
	_, err := c.engine.api.NetworkCreate(ctx, c.network, options)
	return err
}

func (c *containers) createSubnet(ctx context.Context, subnet cluster.Subnet, options client.NetworkCreateOptions) error {
	if !subnet.Gateway.IsValid() {
		subnet.Gateway = subnet.Prefix.Addr().Next()
	}
	names := slices.Concat(c.spec.Nodes, slices.Sorted(maps.Keys(c.spec.Services.Companions)))
	addresses, err := allocate(subnet, names, c.spec.Services.Hosts)
	if err != nil {
		return err
	}
	if err := c.engine.collision(ctx, subnet.Prefix); err != nil {
		return err
	}
	options.IPAM = &network.IPAM{Config: []network.IPAMConfig{{Subnet: subnet.Prefix, Gateway: subnet.Gateway}}}
	if _, err := c.engine.api.NetworkCreate(ctx, c.network, options); err != nil {
		return err
	}
	c.static = addresses
	return nil
}

// allocate gives an address to every name. The engine would hand out a static address whose container
// has not started yet.
func allocate(subnet cluster.Subnet, names []string, hosts map[string]cluster.Host) (map[string]netip.Addr, error) {
	addresses, owners := map[string]netip.Addr{}, map[netip.Addr]string{subnet.Gateway: "the gateway"}
	usable := func(address netip.Addr) bool { // neither the network's nor the broadcast address
		return subnet.Prefix.Contains(address.Prev()) && subnet.Prefix.Contains(address.Next())
	}
	for _, name := range names {
		switch address := hosts[name].Address; {
		case !address.IsValid():
		case !usable(address):
			return nil, fmt.Errorf("%s, the address of %s, is not a host address in it", address, name)
		case owners[address] != "":
			return nil, fmt.Errorf("%s is the address of both %s and %s", address, owners[address], name)
		default:
			addresses[name], owners[address] = address, name
		}
	}
	next := subnet.Prefix.Addr().Next()
	for _, name := range names {
		if addresses[name].IsValid() {
			continue
		}
		for owners[next] != "" {
			next = next.Next()
		}
		if !usable(next) {
			return nil, fmt.Errorf("it is too small for %d services", len(names))
		}
		addresses[name], owners[next] = next, name
	}
	return addresses, nil
}

// collision returns an error if a network of the engine or a route of its machine overlaps the subnet.
// The engine does not check routes, and its bridge would take over their traffic.
func (e *engine) collision(ctx context.Context, subnet netip.Prefix) error {
	networks, err := e.api.NetworkList(ctx, client.NetworkListOptions{})
	if err != nil {
		return err
	}
	for _, other := range networks.Items {
		for _, config := range other.IPAM.Config {
			switch {
			case !config.Subnet.Overlaps(subnet):
			case other.Labels[sessionLabel] != "":
				return fmt.Errorf("it overlaps %s of the network %s, which another trial uses; run one trial at a time", config.Subnet, other.Name)
			default:
				return fmt.Errorf("it overlaps %s of the Docker network %s; remove that network (docker compose down), or change the subnet", config.Subnet, other.Name)
			}
		}
	}
	if remoteHost(e.api.DaemonHost()) != "" { // The engine is on another machine.
		return nil
	}
	routes, _ := netlink.RouteList(nil, syscall.AF_INET) // It fails on macOS, where the engine has its own routes.
	return routeCollision(routes, subnet)
}

func routeCollision(routes []netlink.Route, subnet netip.Prefix) error {
	for _, route := range routes {
		if to, err := netip.ParsePrefix(route.Dst.String()); err == nil && to.Bits() >= minRouteBits && to.Overlaps(subnet) {
			return fmt.Errorf("it overlaps this machine's route to %s; change the subnet", to)
		}
	}
	return nil
}

// assignAddress returns the endpoint modifier that gives a node or companion its static address, if any.
func (c *containers) assignAddress(name string) func(map[string]*network.EndpointSettings) {
	return func(endpoints map[string]*network.EndpointSettings) {
		if address, ok := c.static[name]; ok && endpoints[c.network] != nil {
			endpoints[c.network].IPAMConfig = &network.EndpointIPAMConfig{IPv4Address: address}
		}
	}
}
