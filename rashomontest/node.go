package rashomontest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Node is what one server needs to know in order to start.
type Node struct {
	// Name is "n1", "n2" and so on, and ID is its number.
	Name string
	ID   int
	// Role is the name of the node's role, or empty.
	Role string
	// Listen is the TCP address to serve on, for clients and for peers.
	Listen string
	// ListenPorts has the address to serve on for each of the system's Ports.
	ListenPorts map[string]string
	// Data is a directory that survives restarts. Disk faults act on it.
	Data string
	// Peers are all nodes in order, including this one at Peers[ID-1].
	Peers []Peer
	// Members are the Peers that form the cluster when this node first starts. They are all of them, unless faults change
	// the [Membership]. Peers then includes spare nodes, and one of those must wait until it is added.
	Members []Peer
	// Settings has the trial's value of each of the system's Settings.
	Settings map[string]string
}

// A Peer is a node as another one reaches it. Nodes must connect to each other only at these addresses, or
// network faults miss them and the trial is inconclusive.
type Peer struct {
	Name string
	ID   int
	Role string
	// Address leads to the peer's Listen. Among local processes, it differs from one node to another.
	Address string
	// Ports has the address of each of the system's Ports. These are the same for all nodes, so a server
	// can advertise its own to the others.
	Ports map[string]string
}

// JoinPeers formats the name and the address of each peer, and joins the results. For example,
// JoinPeers(",", "%s=http://%s") returns "n1=http://…,n2=http://…", and JoinPeers(",", "%[2]s") only the addresses.
func (n Node) JoinPeers(separator, format string) string {
	parts := xslices.Map(n.Peers, func(peer Peer) string { return fmt.Sprintf(format, peer.Name, peer.Address) })
	return strings.Join(parts, separator)
}

// PeersOf returns the nodes of a role, in order.
func (n Node) PeersOf(role string) []Peer {
	return xslices.Filter(n.Peers, func(peer Peer) bool { return peer.Role == role })
}

func nodeAt(place cluster.Place) Node {
	n := Node{Name: place.Node, Role: place.Roles[place.Node], Listen: place.Listen, Data: place.Data, Settings: place.Settings, ListenPorts: map[string]string{}}
	for name, port := range place.Ports {
		n.ListenPorts[name] = port.Listen
	}
	names := cluster.Names(len(place.Peers))
	for i, name := range names {
		n.Peers = append(n.Peers, Peer{Name: name, ID: i + 1, Role: place.Roles[name], Address: place.Peers[name], Ports: maps.Clone(place.Public[name])})
	}
	n.Members = xslices.Filter(n.Peers, func(p Peer) bool { return place.Members == nil || slices.Contains(place.Members, p.Name) })
	n.ID = slices.Index(names, place.Node) + 1
	return n
}
