package nemesis

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// enospc has disks run full. A node may rightly end then.
var enospc = implement(family.ENOSPC, Family{
	Doc:    "fill the disk, then free the space and restart the node",
	action: "fill the disk on",
	Shapes: minorities,
	Inject: func(ctx context.Context, hit Hit) (string, error) {
		return "", harmLiving(ctx, hit, cluster.Full)
	},
	Heal: repair,
})
