package harness_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/workloads"
)

// A companion that ends with an error ends the trial, which says why in a line.
func TestLostCompanionEndsTheTrial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		target := (&store{}).target()
		target.Services.Companions = map[string]cluster.Program{"front": {}}
		world := mortalWorld{built: func(c *mortal) {
			time.AfterFunc(2*time.Second, func() {
				c.log("front", "stderr.log", "no port left\n")
				c.spec.Lost("front", "exited: exit status 1")
			})
		}}
		_, _, err := harness.Run(t.Context(), harness.Trial{Target: target, World: world, Workload: workloads.Register{}, Nodes: 3, Seed: 1, Dir: t.TempDir()})
		if err == nil || !strings.Contains(err.Error(), "aborted at 2.0 s: auxiliary service front exited: exit status 1: no port left; ") {
			t.Errorf("%v", err)
		}
	})
}
