package cluster

import (
	"context"
	"time"
)

// A Stopper is a [Cluster] that can shut a node down gracefully. The clusters of a world that supports
// [StopFault] implement it. Use [As] to find it.
type Stopper interface {
	// Stop sends SIGTERM to the node, and kills it if it has not exited after the timeout. In the docker
	// world, an image's STOPSIGNAL takes the place of SIGTERM. Stop returns
	// when the node is down, with its exit status, such as "exit status 0". The status is empty if the
	// node was killed or was not running.
	//
	// Spec.Exited is not called, unless the node dies of a signal that indicates a bug, such as SIGSEGV.
	Stop(ctx context.Context, node Node, timeout time.Duration) (status string, err error)
}
