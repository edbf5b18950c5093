// These tests run the local equivalents as Compose files configure the official images.

package compose_test

import (
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/targets/fromfile"
	"github.com/rashomon-io/rashomon/targets/internal/dockertest"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestMain(m *testing.M) {
	docker.Main()
	os.Exit(m.Run())
}

func TestRedis(t *testing.T) { rashomontest.Run(t, trial(t, "redis", "redis:7", docker.World())) }

func TestPostgres(t *testing.T) {
	testtier.Nightly(t, "creates three databases")
	rashomontest.Run(t, trial(t, "postgres", "postgres:15", docker.World()))
}

func TestSimulated(t *testing.T) {
	testtier.Nightly(t, "builds this test for the simulation")
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skip("only linux/amd64 simulates images")
	}
	rashomontest.Hunt(t, trial(t, "redis", "redis:7", sim.World()), rashomontest.HuntOptions{Seeds: 1})
	rashomontest.Hunt(t, trial(t, "postgres", "postgres:15", sim.World()), rashomontest.HuntOptions{Seeds: 1})
}

// trial loads a file of testdata, whose node starts only if all other services work.
func trial(t *testing.T, name, image string, world cluster.World) harness.Trial {
	dockertest.Containers(t, image)
	if exec.CommandContext(t.Context(), "docker", "image", "inspect", image).Run() == nil {
		t.Skip("the engine has the official image, so the equivalent would not run")
	}
	target, err := fromfile.Target("testdata/" + name + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	return harness.Trial{
		Target: target, World: world, Workload: workloads.Register{}, Nemesis: nemesis.None(),
		Nodes: 1, Rate: 50, Duration: time.Second, Seed: 1,
	}
}
