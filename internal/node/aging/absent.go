package aging

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Absent returns the node that misses all writes of the aging trial, if the others are a majority.
func Absent(nodes []cluster.Node) []cluster.Node {
	if len(nodes) < 3 {
		return nil
	}
	return nodes[len(nodes)-1:]
}
