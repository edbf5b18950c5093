package harness

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// publishedPorts is a cluster whose nodes are reached at ports of the host, as containers are.
type publishedPorts struct{ cluster.Cluster }

func (publishedPorts) Nodes() []cluster.Node { return cluster.Names(2) }

func (publishedPorts) ClientAddress(node cluster.Node, _ string) string {
	return "127.0.0.1:900" + node[1:]
}

func TestNodeAt(t *testing.T) {
	place := &cluster.Place{Peers: map[cluster.Node]string{"n1": "10.0.0.1:7000", "n2": "10.0.0.2:7000"}}
	for address, want := range map[string]cluster.Node{
		"127.0.0.1:9002": "n2", "10.0.0.1:7000": "n1", "10.0.0.2:2379": "n2", "n1:80": "n1",
		"127.0.0.1:53": "", "10.0.0.9:7000": "", "no address": "",
	} {
		if got := nodeAt(address, publishedPorts{}, nil, place); got != want {
			t.Errorf("nodeAt(%q) = %q, want %q", address, got, want)
		}
	}
}
