package netns

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/power/powertest"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func init() { powertest.Main() }

func TestPowerLossIsSilent(t *testing.T) {
	testtier.RealTime(t, "waits to see that nothing arrives")
	powertest.Run(t, build(t, powertest.Spec(t)).Cluster)
}

func TestChangeAddress(t *testing.T) {
	testtier.RealTime(t, "waits to see that nothing arrives")
	powertest.RunMove(t, build(t, powertest.MoveSpec(t)).Cluster)
}
