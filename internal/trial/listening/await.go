package listening

import (
	"context"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// Poll is the pause between two tests for whether a node listens.
const Poll = 50 * time.Millisecond

// Await returns nil once the node listens on one of its ports.
func Await(ctx context.Context, c cluster.Cluster, node cluster.Node, ports []string) error {
	for !OnAny(ctx, c, node, ports) {
		if !concurrently.Sleep(ctx, Poll) {
			return fmt.Errorf("%w; %s does not listen on any of its ports", context.Cause(ctx), node)
		}
	}
	return nil
}
