package agent

import (
	"cmp"
	"maps"
	"net/netip"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Places are those of nodes that have an address each, where they serve the same port, unless their cluster.Host
// has another. Further ports follow the first.
func Places(world string, spec cluster.Spec, port int, addresses map[cluster.Node]netip.Addr) map[cluster.Node]cluster.Place {
	peers, public := map[cluster.Node]string{}, map[cluster.Node]map[string]string{}
	for node, ip := range addresses {
		own := max(spec.Services.Hosts[node].Ports[""], 0)
		peers[node] = netip.AddrPortFrom(ip, uint16(cmp.Or(own, port))).String()
		public[node] = map[string]string{}
		for i, further := range spec.Ports {
			public[node][further] = netip.AddrPortFrom(ip, uint16(port+1+i)).String()
		}
	}
	places := map[cluster.Node]cluster.Place{}
	for node := range addresses {
		ports := map[string]cluster.Port{}
		for further, address := range public[node] {
			ports[further] = cluster.Port{Listen: address, Public: address}
		}
		places[node] = cluster.Place{
			World: world, Node: node, Listen: peers[node], Peers: maps.Clone(peers), Ports: ports, Public: maps.Clone(public),
			Roles: maps.Clone(spec.Roles), Data: Data,
		}
	}
	return places
}
