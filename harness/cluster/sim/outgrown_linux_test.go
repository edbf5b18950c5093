//go:build amd64 || arm64

package sim

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// fillDisk writes until that fails, once the cluster is ready. It does not say why it then gives up.
func fillDisk(place cluster.Place) error {
	time.Sleep(time.Second)
	file, err := os.Create(filepath.Join(place.Data, "huge"))
	for block := make([]byte, 4<<20); err == nil; {
		_, err = file.Write(block)
	}
	return errors.New("giving up")
}

// fillDiskCarelessly then uses a file that it could not write.
func fillDiskCarelessly(place cluster.Place) error {
	var written []int
	if err := fillDisk(place); err == nil {
		written = append(written, 1)
	}
	return fmt.Errorf("wrote %d", written[0])
}

func TestMainCrashesOnlyAtItsOwnLimit(t *testing.T) {
	wantProcesses(t)
	testtier.Full(t, "writes 1 GiB")
	unloaded, err := workloads.ByName("none")
	must(t, err)
	run := func(main func(cluster.Place) error, disk int64) (checker.Result, error) {
		_, result, err := harness.Run(t.Context(), harness.Trial{
			World: World(), Workload: unloaded, Nodes: 1, Seed: 1, Duration: 2 * time.Second, Dir: filepath.Join(t.TempDir(), "run"),
			Target: harness.Target{
				Name:    "filler",
				Program: func(cluster.Place) cluster.Program { return cluster.Program{Main: main, SimulatedDisk: disk} },
				Ready:   func(context.Context, cluster.Cluster) error { return nil },
				Open: func(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
					return storeClient{c.Address(node), &http.Client{}}, nil
				},
			},
		})
		return result, err
	}
	if result, err := run(fillDisk, 16<<20); err != nil || result.AsClaimed != checker.NotAsClaimed {
		t.Errorf("at its own limit: got %s and the error %v, want a crash", result.AsClaimed, err)
	}
	if _, err := run(fillDisk, 0); err == nil || !strings.Contains(err.Error(), "default limit on its disk; set simulated-disk") {
		t.Errorf("at the default limit: got the error %v", err)
	}
	if result, err := run(fillDiskCarelessly, 0); err != nil || result.AsClaimed != checker.NotAsClaimed {
		t.Errorf("with an index out of range at the default limit: got %s and the error %v, want a crash", result.AsClaimed, err)
	}
}

func TestDefaultMemoryIsOutgrown(t *testing.T) {
	for memory, want := range map[int64]bool{0: true, 2 << 30: false} {
		m := &machine{program: cluster.Program{SimulatedMemory: memory}}
		if status := m.outOfMemory(); !strings.Contains(status, "at 2 GiB") || (m.outgrown != "") != want {
			t.Errorf("with the limit %d: got the status %q, and %q", memory, status, m.outgrown)
		}
	}
}
