package nemesis

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// What disks forget while their nodes are down. It stays so: a node may rightly refuse to
// start, and a system may lose what a majority has forgotten.
var (
	bitFlip  = atRest(family.BitFlip, "flip one bit in a file", cluster.Flipped)
	truncate = atRest(family.Truncate, "truncate a file", cluster.Truncated)
	rollback = atRest(family.Rollback, "restore old data files", cluster.RolledBack)
)

func atRest(row *family.Row, what string, harm cluster.Harm) Family {
	return implement(row, Family{
		Doc:    what + " while a node is down; the damage is permanent, so name a minority, as in " + row.Name + ":n1,n2",
		action: what + " on",
		Shapes: minorities,
		Inject: func(ctx context.Context, hit Hit) (string, error) {
			if hit.Mode != "" {
				return harmSome(ctx, hit, harm.In(hit.Mode))
			}
			return harmSome(ctx, hit, harm)
		},
		Heal: restart,
	})
}

// harmSome is harmDead, but is done if one victim was harmed: that stays, and excuses it. Others may have
// no such file, which the note says.
func harmSome(ctx context.Context, hit Hit, harm cluster.Harm) (note string, err error) {
	var harmed atomic.Bool
	err = each(ctx, hit.Nodes, func(ctx context.Context, node cluster.Node) error {
		err := harmDead(ctx, Hit{Cluster: hit.Cluster, Nodes: []cluster.Node{node}}, harm)
		if err == nil {
			harmed.Store(true)
		}
		return err
	})
	if err != nil && harmed.Load() {
		return "partly failed: " + oneLine(err), nil
	}
	return "", err
}

// save keeps copies of all disks if one of the faults is to bring them back.
func save(ctx context.Context, c cluster.Cluster, faults []fault) error {
	if !slices.ContainsFunc(faults, func(f fault) bool { return f.family.row().NeedsSavedDisks }) {
		return nil
	}
	return harmLiving(ctx, Hit{Cluster: c, Nodes: c.Nodes()}, cluster.Saved)
}
