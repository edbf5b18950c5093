package netns

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle/stoptest"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestStop(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	stoptest.Run(t, func(t *testing.T, spec cluster.Spec) cluster.Cluster { return build(t, spec).Cluster })
}
