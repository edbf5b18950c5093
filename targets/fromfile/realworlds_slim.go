//go:build rashomon_slim

package fromfile

import (
	"context"
	"fmt"
	"os/exec"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

func dockerWorld() cluster.World { return absentWorld(worldrules.Docker) }

func netnsWorld() cluster.World { return absentWorld(worldrules.Netns) }

// An absentWorld has only a name, which is all that the simulation needs of a target's own world.
type absentWorld string

func (w absentWorld) Name() string { return string(w) }

func (w absentWorld) Supports(context.Context, cluster.Fault) error { return w.err() }

func (w absentWorld) Build(context.Context, cluster.Spec) (cluster.Cluster, error) {
	return nil, w.err()
}

func (w absentWorld) err() error { return fmt.Errorf("a worker of the simulation has no %s world", w) }

type netnsNetwork struct {
	Start   func(*exec.Cmd) (kill func(), wait func() error, err error)
	Address func(string) string
}

func netnsNetworkOf(string) *netnsNetwork { return nil }
