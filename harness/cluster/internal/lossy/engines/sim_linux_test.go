package engines

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// TestWithPatchedRuntime runs the tests whose names start with TestSimulated.
func TestWithPatchedRuntime(t *testing.T) {
	testtier.Full(t, "builds this package with the patched runtime")
	toolchain, err := overlay.Prepare(t.Context(), ".")
	if err != nil {
		t.Fatal(err)
	}
	test := toolchain.Command(t.Context(), "test", "-vet=off", "-run=^TestSimulated", "-count=1", "-v",
		"-exec=env "+strings.Join(overlay.Environment, " "), ".", "-seeds", strconv.Itoa(*seeds))
	test.Env = append(test.Env, "CGO_ENABLED=0")
	output, err := test.CombinedOutput()
	if err != nil || strings.Contains(string(output), "--- SKIP") || !strings.Contains(string(output), "--- PASS: TestSimulated") {
		t.Errorf("%v:\n%s", err, output)
	}
}

const node = "n1"

// simulate calls drive with a simulated cluster of one node, which has not been started. It returns
// the error of drive, or else how the node ended if it was not killed.
func simulate(t *testing.T, seed uint64, main func(cluster.Place) error, drive func(context.Context, cluster.Cluster) error) (failure error) {
	t.Helper()
	if !overlay.Repeats() {
		t.Skip("TestWithPatchedRuntime runs this test")
	}
	var broken, ended error
	err := sim.World().Live(t.Context(), seed, t.TempDir(), func(ctx context.Context, dir string, _ func(func())) {
		logs := filepath.Join(dir, "logs")
		broken = os.Mkdir(logs, 0o777)
		if broken != nil {
			return
		}
		var c cluster.Cluster
		c, broken = sim.World().Build(ctx, cluster.Spec{
			Nodes: []cluster.Node{node}, Logs: logs, Faults: []cluster.Fault{cluster.DiskFault}, SyncTime: time.Millisecond,
			Program: func(cluster.Place) cluster.Program { return cluster.Program{Main: main} },
			Lost:    func(name, how string) { broken = errors.New(name + " " + how) },
			Exited: func(_ cluster.Node, status string) {
				log, _ := os.ReadFile(filepath.Join(logs, node, "stderr.log"))
				ended = fmt.Errorf("%s: %s", status, log)
			},
		})
		if broken == nil {
			failure = drive(ctx, c)
			broken = errors.Join(broken, c.Close())
		}
	})
	if err := errors.Join(err, broken); err != nil {
		t.Fatal(err)
	}
	return errors.Join(failure, ended)
}

var errLost = errors.New("commits were lost")

// simulatedCrashes kills an engine at random times and injects a fault after each kill. It returns an
// error if the engine loses a commit, is corrupt or cannot take its file lock.
func simulatedCrashes(t *testing.T, name string, sync bool, seed uint64, faults ...cluster.Harm) error {
	var reports []int // of the current life
	main := func(place cluster.Place) error {
		s, err := engines[name].open(place.Data, sync)
		if err != nil {
			return err
		}
		return commit(s, 1e6, func(n int) {
			reports = append(reports, n)
			time.Sleep(100 * time.Microsecond)
		})
	}
	return simulate(t, seed, main, func(ctx context.Context, c cluster.Cluster) error {
		random, durable := rand.New(rand.NewPCG(seed, 1)), 0
		for life := range 12 {
			reports = nil
			if err := c.Start(ctx, node); err != nil {
				return err
			}
			for awaited, start := 1+random.IntN(30), time.Now(); len(reports) <= awaited; time.Sleep(time.Millisecond) {
				if time.Since(start) > 10*time.Second {
					return fmt.Errorf("after %d crashes: the engine has stopped", life)
				}
			}
			time.Sleep(time.Duration(random.IntN(3000)) * time.Microsecond)
			if err := errors.Join(c.Kill(ctx, node), c.HarmDisk(ctx, node, faults[life%len(faults)])); err != nil {
				return err
			}
			if reports[0] < durable {
				return fmt.Errorf("after %d crashes: %w: %d are left of %d", life, errLost, reports[0], durable)
			}
			durable = reports[len(reports)-1]
		}
		return nil
	})
}

func TestSimulatedEngines(t *testing.T) {
	for _, name := range []string{"bbolt", "pebble"} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(*seeds) {
				if err := simulatedCrashes(t, name, true, seed, cluster.Torn, cluster.Unharmed, cluster.Unsynced); err != nil {
					t.Errorf("seed %d: %v", seed, err)
				}
				if err := simulatedCrashes(t, name, false, seed, cluster.Unsynced); !errors.Is(err, errLost) {
					t.Errorf("seed %d without syncing: got error %v, want a loss", seed, err)
				}
			}
		})
	}
}

// bbolt writes each commit before it returns, so a kill alone loses nothing even without syncing.
func TestSimulatedKillKeepsUnsyncedWrites(t *testing.T) {
	if err := simulatedCrashes(t, "bbolt", false, 1, cluster.Unharmed); err != nil {
		t.Error(err)
	}
}
