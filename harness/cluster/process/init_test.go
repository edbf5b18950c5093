//go:build linux || darwin

package process

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle/inittest"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestInit(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	build := func(t *testing.T, spec cluster.Spec) cluster.Cluster {
		c, err := World().Build(t.Context(), spec)
		must(t, err)
		t.Cleanup(func() { must(t, c.Close()) })
		return c
	}
	inittest.Run(t, build, []cluster.Harm{""}, "0s0cc", "10cc")
	t.Run("disk faults", func(t *testing.T) {
		if err := World().Supports(t.Context(), cluster.DiskFault); err != nil {
			testtier.Missing(t, err)
		}
		inittest.Run(t, build, []cluster.Harm{cluster.Unsynced, cluster.RolledBack, cluster.Saved, cluster.RolledBack, cluster.Wiped}, "0s0cc", "0s0cc", "0s0cc", "10cc", "10cc", "0s0cc")
	})
}
