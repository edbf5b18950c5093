//go:build linux || darwin

package process

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/power/powertest"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func init() { powertest.Main() }

func TestPowerLossIsSilent(t *testing.T) {
	testtier.RealTime(t, "waits to see that nothing arrives")
	spec := powertest.Spec(t)
	c, _ := build(t, len(spec.Nodes), spec.Program, spec.Faults...)
	powertest.Run(t, c)
}
