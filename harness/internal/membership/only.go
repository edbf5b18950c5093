package membership

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Only returns a view of c that lists only these nodes.
func Only(c cluster.Cluster, nodes []cluster.Node) cluster.Cluster { return subset{c, nodes} }

type subset struct {
	cluster.Cluster
	nodes []cluster.Node
}

func (c subset) Nodes() []cluster.Node { return slices.Clone(c.nodes) }

func (c subset) Unwrap() cluster.Cluster { return c.Cluster }
