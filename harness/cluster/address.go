package cluster

import (
	"context"
	"net"
	"net/netip"
)

// An AddressChanger is a [Cluster] that can give a node another IP address. The clusters of a world that supports
// [AddressFault] implement it. Use [As] to find it.
type AddressChanger interface {
	// ChangeAddress moves a node that is down to an unused address, which it returns. The node's host names, links and
	// client addresses follow it, and nothing answers at the old address. The Spec must have AddressFault and
	// Services.HostNames. Calls must not overlap each other or those of SetLinks.
	ChangeAddress(context.Context, Node) (netip.Addr, error)
}

// Apply returns the place that a node's program gets: with host names if s.HostNames is set, and otherwise unchanged.
// [Spec.ProgramAt] calls it.
func (s Services) Apply(place Place) Place {
	if !s.HostNames {
		return place
	}
	const anyAddress = "0.0.0.0"
	named := place
	named.Listen = withHost(place.Listen, anyAddress)
	named.Peers, named.Ports, named.Public = map[Node]string{}, map[string]Port{}, map[Node]map[string]string{}
	for node, address := range place.Peers {
		named.Peers[node] = withHost(address, node)
	}
	for name, port := range place.Ports {
		named.Ports[name] = Port{Listen: withHost(port.Listen, anyAddress), Public: withHost(port.Public, place.Node)}
	}
	for node, ports := range place.Public {
		named.Public[node] = map[string]string{}
		for name, address := range ports {
			named.Public[node][name] = withHost(address, node)
		}
	}
	return named
}

func withHost(address, host string) string {
	_, port, _ := net.SplitHostPort(address) // The addresses of a place are well formed.
	return net.JoinHostPort(host, port)
}
