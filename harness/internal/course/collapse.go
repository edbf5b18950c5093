package course

import (
	"context"
	"errors"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// ErrCollapsed ends the load of a trial in real time, which would otherwise wait minutes for nodes that are gone.
var ErrCollapsed = errors.New("most nodes have crashed")

// AwaitCollapse returns true once most nodes have crashed and the trial has failed, or false when ctx ends. It looks
// at the cluster after each crash. A claim may allow crashes, and the nemesis may then start the nodes again.
func AwaitCollapse(ctx context.Context, crashes <-chan struct{}, c cluster.Cluster, check PartialCheck) bool {
	for {
		select {
		case <-ctx.Done():
			return false
		case <-crashes:
		}
		nodes := c.Nodes()
		exited := xslices.Filter(nodes, func(node cluster.Node) bool { return c.State(node) == cluster.Exited })
		if 2*len(exited) <= len(nodes) {
			continue
		}
		if _, _, proven := check.Violation(ctx); proven {
			return true
		}
	}
}

// UntilCollapse returns ctx, which now also ends if clean ends with ErrCollapsed.
func UntilCollapse(ctx, clean context.Context) (_ context.Context, release func()) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(clean, func() {
		if errors.Is(context.Cause(clean), ErrCollapsed) {
			cancel()
		}
	})
	return ctx, func() {
		stop()
		cancel()
	}
}
