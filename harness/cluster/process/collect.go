//go:build linux || darwin

package process

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func (l *loopback) Collect(ctx context.Context, name cluster.Node, dir string, patterns ...string) error {
	return l.Act(ctx, "copy the data of", name, func(n *node, _ context.Context) error { return n.collect(ctx, dir, patterns) })
}

// collect copies the data directory. Killing and pausing wait until it is done.
func (n *node) collect(ctx context.Context, dir string, patterns []string) error {
	defer n.life.Hold()()
	return n.dir.Collect(ctx, dir, patterns)
}
