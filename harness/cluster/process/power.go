//go:build linux || darwin

package process

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// CutPower kills the node and keeps its links silent until its next Start.
func (l *loopback) CutPower(ctx context.Context, name cluster.Node) error {
	return l.Act(ctx, "silence", name, func(n *node, ctx context.Context) error {
		n.power.Cut()
		return n.life.Kill(ctx)
	})
}

// restorePower also closes the doors, so that clients are refused until the node listens again.
func (n *node) restorePower() {
	n.power.Restore()
	n.closeDoors()
}
