//go:build linux || darwin

package process

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// Activity implements worlds.Metered.
func (l *loopback) Activity(context.Context) (worlds.Activity, error) {
	activity := worlds.Activity{Links: l.network.Usage(), Disks: map[cluster.Node]worlds.DiskUsage{}}
	for name, n := range l.nodes {
		if n.disk != nil {
			activity.Disks[name] = n.dir.Usage(n.disk.Activity(), n.changed.Scan(), n.disk.Lost())
		}
	}
	return activity, nil
}
