package sim

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// lastHop returns how long a packet takes from n1 to n2 after a second, if each link has carried
// the given number of packets before.
func lastHop(t *testing.T, seed uint64, before int) (hop moment) {
	t.Helper()
	synctest.Test(t, func(*testing.T) {
		nodes := cluster.Names(3)
		s := &simulation{spec: cluster.Spec{Nodes: nodes}, network: &network{links: linksOf(nodes, false)}, nodes: map[cluster.Node]*node{}}
		for _, name := range nodes {
			s.nodes[name] = &node{disk: newDisk()}
		}
		s.seed(seed)
		for range before {
			for _, l := range s.network.links {
				route{link: l}.cross(nil)
			}
		}
		time.Sleep(time.Second)
		for range before {
			route{link: s.network.way("n2", "n1")}.cross(nil)
		}
		hop = route{link: s.network.way("n1", "n2")}.cross(nil) - now()
	})
	return hop
}

func TestLinksHaveIndependentRandomNumbers(t *testing.T) {
	want := lastHop(t, 1, 0)
	if got := lastHop(t, 1, 5); got != want {
		t.Errorf("other packets changed the hop from %d ns to %d ns", want, got)
	}
	if got := lastHop(t, 2, 0); got == want {
		t.Errorf("another seed gives the same hop, %d ns", got)
	}
}
