//go:build linux || darwin

package process

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle/stoptest"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestStop(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	stoptest.Run(t, func(t *testing.T, spec cluster.Spec) cluster.Cluster {
		c, err := World().Build(t.Context(), spec)
		must(t, err)
		t.Cleanup(func() { must(t, c.Close()) })
		return c
	})
}
