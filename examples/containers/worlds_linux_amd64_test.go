package containers_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/workloads"
)

// OpenLDAP keeps its claim in real time and in the simulation, which refuses etcd's module.
func TestBothWorlds(t *testing.T) {
	testtier.Nightly(t, "builds this test for the simulation")
	testtier.RealTime(t, "runs real servers")
	cp, ap := systems(t)
	t.Run("module", func(t *testing.T) {
		cp.World = sim.World()
		target, err := cp.Target()
		if err == nil {
			_, _, err = harness.Run(t.Context(), harness.Trial{Target: target, Workload: workloads.Register{}, Dir: t.TempDir()})
		}
		if err == nil || !strings.Contains(err.Error(), "a testcontainers module") {
			t.Errorf("simulating etcd: got %v, want an error that names the module", err)
		}
	})
	target, err := ap.Target()
	if err != nil {
		t.Fatal(err)
	}
	for _, world := range []cluster.World{docker.World(), sim.World()} {
		t.Run(world.Name(), func(t *testing.T) {
			rashomontest.Hunt(t, harness.Trial{
				Target: target, World: world, Workload: workloads.Register{}, Nemesis: nemesis.Kills("n3"),
				Nodes: 3, Concurrency: 3, Rate: 40, Duration: 4 * time.Second, Timeout: 2 * time.Second, Seed: 1,
			}, rashomontest.HuntOptions{Seeds: 1})
		})
	}
}
