package netns

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/power/powertest"
)

func init() { powertest.Main() }

func TestPowerLossIsSilent(t *testing.T) { powertest.Run(t, build(t, powertest.Spec(t)).Cluster) }
