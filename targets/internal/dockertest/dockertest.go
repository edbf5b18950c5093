// Package dockertest runs the tests of built-in targets in containers. It is apart from nodetest so
// that users of the other targets do not download the Docker client.
package dockertest

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/images"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// InWorlds runs a test of a real system in containers and among processes. See Containers and
// nodetest.Installed for when it is skipped.
func InWorlds(t *testing.T, image string, programs []string, test func(*testing.T, cluster.World)) {
	t.Helper()
	t.Run("docker", func(t *testing.T) {
		t.Parallel()
		test(t, Containers(t, image))
	})
	t.Run("process", func(t *testing.T) {
		t.Parallel()
		nodetest.Installed(t, programs)
		test(t, process.World())
	})
}

// Containers pulls or builds the image and returns the Docker world. The test belongs to the full
// tier, and is skipped if there is no usable engine.
func Containers(t *testing.T, image string) cluster.World {
	t.Helper()
	testtier.RealTime(t, "runs the image "+image)
	world := docker.World()
	if err := world.Supports(t.Context(), cluster.CutFault); err != nil {
		testtier.Missing(t, "world docker: ", err)
	}
	if err := ensure(t.Context(), image); err != nil {
		t.Fatal(err)
	}
	return world
}

func ensure(ctx context.Context, image string) error {
	engine, err := docker.Client(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = engine.Close() }()
	_, err = images.Ensure(ctx, engine, image, os.Stderr)
	return err
}

// Admits runs a trial of a database on one node of the image. The result must be as claimed and,
// unless want is empty, show that anomaly. The trial is bounded by a number of operations, so that
// a slow machine sees as many conflicts as a fast one.
func Admits(t *testing.T, image string, target harness.Target, workload string, want anomaly.Name) {
	t.Helper()
	target.World = Containers(t, image)
	clients, err := workloads.ByName(workload)
	if err != nil {
		t.Fatal(err)
	}
	_, result := nodetest.Run(t, harness.Trial{
		Target: target, Workload: clients, Nodes: 1, Concurrency: 20, Rate: -1, Operations: 3000,
		Quiet: 2 * time.Second, Duration: time.Minute, Recovery: 100 * time.Millisecond, Timeout: 5 * time.Second,
	})
	nodetest.WantAsClaimed(t, result)
	if want != "" {
		nodetest.WantAnomaly(t, result, want)
	}
}
