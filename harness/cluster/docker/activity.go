package docker

import (
	"context"
	"path"
	"strings"

	"github.com/rashomon-io/rashomon/internal/worlds"
)

// Activity implements worlds.Metered.
func (c *containers) Activity(ctx context.Context) (worlds.Activity, error) {
	activity, err := c.Links.Activity(ctx, c.spec.Nodes)
	for name, disk := range activity.Disks {
		disk.Changed = c.nodes[name].ownFiles(disk.Changed)
		activity.Disks[name] = disk
	}
	return activity, err
}

// ownFiles converts paths within the node's volume to those of cluster.DiskUsage.Changed.
func (n *node) ownFiles(inVolume map[string]int64) map[string]int64 {
	if inVolume == nil {
		return nil
	}
	files := map[string]int64{}
	for name, size := range inVolume {
		absolute := "/" + name
		if n.dataDirs == nil {
			absolute = path.Join(data, name)
		}
		if _, given := n.given.Load(n.stored(absolute)); !given {
			files[strings.TrimPrefix(absolute, data+"/")] = size
		}
	}
	return files
}
