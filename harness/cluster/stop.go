package cluster

import (
	"context"
	"time"
)

// A Stopper is a [Cluster] that can shut a node down gracefully. The clusters of a world that supports
// [StopFault] implement it. Use [As] to find it.
type Stopper interface {
	// Stop sends the node its Program.StopSignal, and kills it if it has not exited after the timeout. It returns
	// when the node is down, with its exit status, such as "exit status 0". The status is empty if the
	// node was killed or was not running.
	//
	// Spec.Exited is not called, unless the node dies of a signal that indicates a bug, such as SIGSEGV.
	Stop(ctx context.Context, node Node, timeout time.Duration) (status string, err error)
}
