package nemesis

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// eio has disks fail. A node may rightly end then.
var eio = implement(family.EIO, Family{
	Doc:    "cause disk I/O errors, then repair the disk and restart the node",
	action: "cause disk I/O errors on",
	Shapes: append(slices.Clip(minorities), callShape),
	Modes: []Mode{
		{Name: string(cluster.ReadErrors), Doc: "make disk reads fail with EIO"},
		{Name: string(cluster.WriteErrors), Doc: "make disk writes fail with EIO"},
		{Name: string(cluster.SyncErrors), Doc: "make fsync fail with EIO"},
	},
	Inject: func(ctx context.Context, hit Hit) (string, error) {
		if hit.stopped != nil {
			hit.stopped.outcome.Fail = true
			return "", nil
		}
		return "", harmLiving(ctx, hit, cluster.Harm(hit.Mode))
	},
	Heal: repair,
})

// minorities are the shapes of faults after which nothing but the other nodes has the data.
var minorities = Roles("one", "leader", "follower", "minority", "leader-minority")

func harmLiving(ctx context.Context, hit Hit, harm cluster.Harm) error {
	return each(ctx, hit.Nodes, func(ctx context.Context, node cluster.Node) error {
		return hit.Cluster.HarmDisk(ctx, node, harm)
	})
}

// repair makes disks work, and restarts their nodes: who knows what these believe to have
// written. One that another fault has killed stays down.
func repair(ctx context.Context, hit Hit) error {
	return each(ctx, hit.Nodes, func(ctx context.Context, node cluster.Node) error {
		down := hit.Cluster.State(node) == cluster.Down
		if err := hit.Cluster.Kill(ctx, node); err != nil {
			return err
		}
		if err := hit.Cluster.HarmDisk(ctx, node, cluster.Unharmed); err != nil || down {
			return err
		}
		return hit.Cluster.Start(ctx, node)
	})
}
