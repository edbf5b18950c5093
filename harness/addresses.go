package harness

import (
	"net"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// nodeAt returns the node that has an address, or else the only one on its host, or else "". Besides the addresses for
// clients, it knows those that nodes advertise, from the place of any node. The place may be nil.
func nodeAt(address string, c cluster.Cluster, ports []string, place *cluster.Place) cluster.Node {
	var onHost []cluster.Node
	for _, node := range c.Nodes() {
		known := xslices.Map(append([]string{""}, ports...), func(port string) string { return c.ClientAddress(node, port) })
		if place != nil {
			known = append(known, place.Peers[node])
			for _, public := range place.Public[node] {
				known = append(known, public)
			}
		}
		if slices.Contains(known, address) {
			return node
		}
		if host := hostOf(address); host == node || host != "" && slices.Contains(xslices.Map(known, hostOf), host) {
			onHost = append(onHost, node)
		}
	}
	if len(onHost) != 1 {
		return ""
	}
	return onHost[0]
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // A malformed address has no host.
	return host
}
