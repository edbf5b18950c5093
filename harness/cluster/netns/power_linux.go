package netns

import (
	"context"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker/agent"
)

// CutPower kills the node and keeps its network silent until its next Start.
func (c *namespaces) CutPower(ctx context.Context, name cluster.Node) error {
	return c.Act(ctx, "silence", name, func(n *node, ctx context.Context) error {
		return n.power.Cut(ctx, n.switchPower, n.life.Kill)
	})
}

// restorePower also closes the doors, so that clients are refused until the node listens again.
func (n *node) restorePower(ctx context.Context) error {
	if err := n.power.Restore(ctx, n.switchPower); err != nil {
		return fmt.Errorf("restore the power: %w", err)
	}
	n.closeDoors()
	return nil
}

func (n *node) switchPower(ctx context.Context, step cluster.Harm) error {
	_, err := n.agent.Do(ctx, agent.Request{Disk: &agent.DiskRequest{Harm: step}})
	return err
}
