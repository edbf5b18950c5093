package nemesis

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// powerLoss ends nodes at once, as kill does, and their machines with them: only what was
// synced is sure to be there when they start again.
var powerLoss = implement(family.PowerLoss, Family{
	Doc:    "cut the power to nodes, losing unsynced writes, and restart them later",
	action: "cut the power to",
	Shapes: Roles(),
	Modes: []Mode{
		{Name: string(cluster.Unsynced), Doc: "cut the power and lose all unsynced writes"},
		{Name: string(cluster.Torn), Doc: "cut the power and keep random 512-byte sectors of the unsynced writes"},
		{Name: string(cluster.POSIX), Doc: "cut the power and also lose names whose own directory was not synced (only if named, and among the default faults)", byName: true},
	},
	Inject: func(ctx context.Context, hit Hit) (note string, err error) {
		if err := cutPower(ctx, hit); err != nil {
			note = "not silent: " + oneLine(err)
		}
		return note, harmDead(ctx, hit, cluster.Harm(hit.Mode))
	},
	Heal: restart,
})

// A powerCutter is a cluster that can kill a node without its peers noticing. The node's network stays
// silent until its next Start. The simulation does that in HarmDisk instead.
type powerCutter interface {
	CutPower(context.Context, cluster.Node) error
}

// cutPower silences the victims, if the cluster can. An error means that peers may notice the kill.
func cutPower(ctx context.Context, hit Hit) error {
	cutter, ok := cluster.As[powerCutter](hit.Cluster)
	if !ok {
		return nil
	}
	return each(ctx, hit.Nodes, cutter.CutPower)
}

// harmDead kills the victims, and does that harm to their disks.
func harmDead(ctx context.Context, hit Hit, harm cluster.Harm) error {
	return each(ctx, hit.Nodes, func(ctx context.Context, node cluster.Node) error {
		if err := hit.Cluster.Kill(ctx, node); err != nil {
			return err
		}
		return hit.Cluster.HarmDisk(ctx, node, harm)
	})
}

func restart(ctx context.Context, hit Hit) error {
	return onVictims(ctx, hit, runNode)
}
