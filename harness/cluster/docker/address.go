package docker

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agents"
)

// maxSubnetClaims limits how many subnets createAssignable asks for.
const maxSubnetClaims = 8

// IP implements agents.Host.
func (n *node) IP() netip.Addr {
	n.addressing.Lock()
	defer n.addressing.Unlock()
	return n.ip
}

// published returns where this machine reaches a port of the node.
func (n *node) published(port int) string {
	n.addressing.Lock()
	defer n.addressing.Unlock()
	return n.addresses[port]
}

func (c *containers) changesAddresses() bool {
	return c.spec.Services.HostNames && slices.Contains(c.spec.Faults, cluster.AddressFault)
}

// createAssignable creates a network whose addresses the harness may assign. Docker allows that only if the subnet was
// named, so the engine chooses one for a first network, which is then replaced. Another trial may take it in between.
func (c *containers) createAssignable(ctx context.Context, options client.NetworkCreateOptions) error {
	for claims := 1; ; claims++ {
		if _, err := c.engine.api.NetworkCreate(ctx, c.network, options); err != nil {
			return err
		}
		subnet, _, err := c.inspectSubnet(ctx)
		if err != nil {
			return err
		}
		if _, err := c.engine.api.NetworkRemove(ctx, c.network, client.NetworkRemoveOptions{}); err != nil {
			return err
		}
		named := options
		named.IPAM = &network.IPAM{Config: []network.IPAMConfig{subnet}}
		_, err = c.engine.api.NetworkCreate(ctx, c.network, named)
		if err == nil || claims == maxSubnetClaims {
			return err
		}
	}
}

// inspectSubnet returns the IPv4 subnet of the cluster's network, and the addresses that are taken.
func (c *containers) inspectSubnet(ctx context.Context) (subnet network.IPAMConfig, inUse []netip.Addr, err error) {
	inspected, err := c.engine.api.NetworkInspect(ctx, c.network, client.NetworkInspectOptions{})
	if err != nil {
		return subnet, nil, err
	}
	inUse = slices.Collect(maps.Values(c.static))
	for _, endpoint := range inspected.Network.Containers {
		inUse = append(inUse, endpoint.IPv4Address.Addr())
	}
	for _, config := range inspected.Network.IPAM.Config {
		if config.Subnet.Addr().Is4() {
			return config, append(inUse, config.Gateway), nil
		}
	}
	return subnet, nil, fmt.Errorf("the network %s has no IPv4 subnet", c.network)
}

// upperHalf returns the first and the last host address in the upper half of a subnet. The engine starts at the bottom.
func upperHalf(subnet netip.Prefix) (first, last netip.Addr) {
	address := subnet.Masked().Addr().As4()
	for bit := subnet.Bits(); bit < 32; bit++ {
		address[bit/8] |= 0x80 >> (bit % 8)
	}
	broadcast := netip.AddrFrom4(address)
	return netip.PrefixFrom(broadcast, subnet.Bits()+1).Masked().Addr(), broadcast.Prev()
}

// ChangeAddress implements cluster.AddressChanger.
func (c *containers) ChangeAddress(ctx context.Context, name cluster.Node) (netip.Addr, error) {
	return agents.Move(ctx, c.nodes, c.nodes, name, (*node).reconnect)
}

// reconnect attaches the holder to the network again, at a spare address. The engine updates its DNS and publishes new ports.
func (n *node) reconnect(ctx context.Context) error {
	subnet, inUse, err := n.inspectSubnet(ctx)
	if err != nil {
		return err
	}
	n.spare.First, n.spare.Last = upperHalf(subnet.Subnet)
	address, err := n.spare.Next(inUse)
	if err != nil {
		return err
	}
	holder, err := n.engine.api.ContainerInspect(ctx, n.holder, client.ContainerInspectOptions{})
	if err != nil {
		return err
	}
	settings := holder.Container.NetworkSettings
	if settings == nil || settings.Networks[n.network] == nil {
		return fmt.Errorf("the node has left the network %s", n.network)
	}
	endpoint := &network.EndpointSettings{Aliases: settings.Networks[n.network].Aliases, IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: address}}
	if _, err := n.engine.api.NetworkDisconnect(ctx, n.network, client.NetworkDisconnectOptions{Container: n.holder}); err != nil {
		return err
	}
	if _, err := n.engine.api.NetworkConnect(ctx, n.network, client.NetworkConnectOptions{Container: n.holder, EndpointConfig: endpoint}); err != nil {
		return err
	}
	return n.learnAddresses(ctx)
}
