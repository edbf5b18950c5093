package nemesis

import (
	"context"

	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// upgrade replaces the program of a node, on the data that it has. Between two faults the
// cluster is mixed.
var upgrade = implement(family.Upgrade, Family{
	Doc:    "restart the nodes one at a time with the target's other version, then downgrade them again",
	Shapes: []Shape{{Name: "next", Doc: "restart the next node with the target's other version", AtLeast: 1, Choose: first}},
	Inject: func(ctx context.Context, hit Hit) (note string, err error) {
		for _, node := range hit.Nodes {
			note = "to " + hit.versions.Turn(node)
			if err := hit.Cluster.Kill(ctx, node); err != nil {
				return "", err
			}
			if err := hit.Cluster.Start(ctx, node); err != nil {
				return "", err
			}
		}
		return note, nil
	},
})
