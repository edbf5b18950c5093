package docker

import (
	"context"
	"errors"

	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/collect"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

func (c *containers) Collect(ctx context.Context, name cluster.Node, dir string, patterns ...string) error {
	return c.Act(ctx, "copy the data of", name, func(n *node, ctx context.Context) error { return n.collect(ctx, dir, patterns) })
}

// collect copies the volume at Place.Data. The engine packs it from outside of
// the target, which may be paused or down.
func (n *node) collect(ctx context.Context, dir string, patterns []string) error {
	defer n.life.Hold()()
	packed, err := n.engine.api.CopyFromContainer(ctx, n.target, client.CopyFromContainerOptions{SourcePath: n.stored(data)})
	if err != nil {
		return err
	}
	defer packed.Content.Close()
	into, err := collect.Into(dir, data, worlds.CollectLimit, patterns...)
	if err != nil {
		return err
	}
	return errors.Join(into.Unpack(packed.Content), into.Close())
}
