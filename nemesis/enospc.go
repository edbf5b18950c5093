package nemesis

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// enospc has disks run full. A node may rightly end then.
var enospc = Family{
	Family: history.FamilyENOSPC,
	Doc:    "fill the disk, then free the space and restart the node",
	action: "fill the disk on",
	Needs:  []cluster.Fault{cluster.KillFault, cluster.DiskFault},
	Shapes: minorities,
	ByName: true,
	Inject: func(ctx context.Context, hit Hit) (string, error) {
		return "", harmLiving(ctx, hit, cluster.Full)
	},
	Heal: repair,
}
