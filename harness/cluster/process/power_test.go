//go:build linux || darwin

package process

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/power/powertest"
)

func init() { powertest.Main() }

func TestPowerLossIsSilent(t *testing.T) {
	spec := powertest.Spec(t)
	c, _ := build(t, len(spec.Nodes), spec.Program, spec.Faults...)
	powertest.Run(t, c)
}
