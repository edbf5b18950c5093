package netns

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle/inittest"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestInit(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	inittest.Run(t, func(t *testing.T, spec cluster.Spec) cluster.Cluster { return build(t, spec).Cluster },
		[]cluster.Harm{cluster.Unsynced, "", cluster.RolledBack, cluster.Wiped}, "0s0cc", "0s0cc", "10cc", "0s0cc", "0s0cc")
}
