package exits

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
)

// lastRefusal returns a remark for the status of a node that could not start, or "".
func lastRefusal(c cluster.Cluster, node cluster.Node) string {
	if limited, ok := cluster.As[simlimits.Cluster](c); ok && limited.Refusals(node).Last() != "" {
		return " (the simulation had last refused " + limited.Refusals(node).Last() + ")"
	}
	return ""
}

// fatalLimit returns a clause on the limit of the simulation that explains why a node has just exited, or "".
// A lack of room does not explain an invalid access.
func fatalLimit(c cluster.Cluster, node cluster.Node, ready time.Time, invalidAccess bool) string {
	limited, ok := cluster.As[simlimits.Cluster](c)
	if !ok {
		return ""
	}
	if limit := limited.Outgrown(node); limit != "" && !invalidAccess {
		return "at the simulation's default limit on its " + limit
	}
	if refused := limited.Refusals(node).Fatal(ready); refused != "" {
		return "after the simulation refused " + refused + "; test it in real time, or turn that feature off"
	}
	return ""
}
