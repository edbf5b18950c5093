package node

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// AskAll asks all nodes at once, and returns their answers in the nodes' order. Take a Cluster's
// Nodes for it once: others may have joined, or left, when they are asked for again.
func AskAll[T any](nodes []cluster.Node, ask func(cluster.Node) T) []T {
	return concurrently.Map(nodes, ask)
}
