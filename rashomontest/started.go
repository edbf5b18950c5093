package rashomontest

import (
	"context"
	"maps"
	"path"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// startedNodes remembers how each node was last started, because only its place has the addresses at which it reaches its peers.
type startedNodes struct {
	mu    sync.Mutex
	nodes map[cluster.Node]Node
}

// watch returns a program that records each place for which it is called.
func (s *startedNodes) watch(program func(cluster.Place) cluster.Program) func(cluster.Place) cluster.Program {
	return func(place cluster.Place) cluster.Program {
		s.mu.Lock()
		if s.nodes == nil {
			s.nodes = map[cluster.Node]Node{}
		}
		s.nodes[place.Node] = nodeAt(place)
		s.mu.Unlock()
		return program(place)
	}
}

// peer returns a node as another one reaches it.
func (s *startedNodes) peer(from, to cluster.Node) Peer {
	s.mu.Lock()
	defer s.mu.Unlock()
	peer := xslices.Find(s.nodes[from].Peers, func(p Peer) bool { return p.Name == to })
	peer.Name = to // The nodes of an attached cluster were not started.
	return peer
}

// named returns the node that another one knows by an address or a URL, or else the text itself.
func (s *startedNodes) named(from cluster.Node, text string) cluster.Node {
	s.mu.Lock()
	defer s.mu.Unlock()
	address := path.Base(text)
	for _, peer := range s.nodes[from].Peers {
		if peer.Address == address || slices.Contains(slices.Collect(maps.Values(peer.Ports)), address) {
			return peer.Name
		}
	}
	return text
}

// call calls a function such as System.Setup with the cluster's nodes, at the addresses for the function's own requests.
func (s *startedNodes) call(ctx context.Context, c cluster.Cluster, f func(context.Context, []Peer) error) error {
	return f(ctx, xslices.Map(c.Nodes(), func(node cluster.Node) Peer {
		peer := s.peer(c.Nodes()[0], node)
		peer.Address = c.Address(node)
		return peer
	}))
}
