package cluster

import (
	"context"
	"io"
)

// An Executor is a Cluster that can run a command in a node's container.
type Executor interface {
	Cluster
	// Execute runs the command beside the node's processes and waits for it. The node must be
	// running. An exit status other than 0 is an error.
	Execute(ctx context.Context, node Node, command []string, stdout, stderr io.Writer) error
}

// As finds an optional interface, such as [Executor], in c or in a cluster that c wraps. A cluster
// wraps another one if it has a method Unwrap() Cluster.
func As[T any](c Cluster) (T, bool) {
	for {
		found, ok := c.(T)
		wrapper, wraps := c.(interface{ Unwrap() Cluster })
		if ok || !wraps {
			return found, ok
		}
		c = wrapper.Unwrap()
	}
}
