package nemesis

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// slowDisk has syncs take their time, which no system may mind but for its speed.
var slowDisk = implement(family.SlowDisk, Family{
	Doc:    "delay each fsync by 10 ms to 1 s",
	action: "delay each fsync on",
	Shapes: Roles(),
	Inject: func(ctx context.Context, hit Hit) (string, error) {
		return "", harmLiving(ctx, hit, cluster.SlowSyncs)
	},
	Heal: func(ctx context.Context, hit Hit) error { return harmLiving(ctx, hit, cluster.Unharmed) },
})
