package harness_test

import (
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/workloads"
)

// repeatingWorld claims to be deterministic without the patched runtime.
type repeatingWorld struct{ worlds.Virtual }

func (repeatingWorld) Repeats() bool { return true }

// runWithoutCollector runs a trial as a deterministic process does, and returns its caveats.
func runWithoutCollector(t *testing.T, memoryLimit int64, duration time.Duration, report func(string) error) []string {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	runtime.GC()
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(memoryLimit))
	_, result, err := harness.Run(t.Context(), harness.Trial{
		Target: lww.Target(), World: repeatingWorld{sim.World()}, Workload: workloads.Register{}, Nodes: 1, Seed: 1, Rate: 1000,
		Quiet: duration / 10, Duration: duration, Recovery: duration / 10, Dir: filepath.Join(t.TempDir(), "run"), Report: report,
	})
	if err != nil {
		t.Fatal(err)
	}
	if percent := debug.SetGCPercent(-1); percent != -1 {
		t.Errorf("the trial left GOGC at %d", percent)
	}
	return []string{result.NotTested.String()}
}

func TestUnscheduledCollectionIsReported(t *testing.T) {
	for limit, want := range map[int64]bool{1 << 20: true, 1 << 40: false} {
		troubles := runWithoutCollector(t, limit, 200*time.Millisecond, nil)
		if got := slices.ContainsFunc(troubles, func(text string) bool { return strings.Contains(text, "may not repeat") }); got != want {
			t.Errorf("with a memory limit of %d bytes, the troubles are %q", limit, troubles)
		}
	}
}

func TestLargeHistoryIsCheckedWithTheCollectorOn(t *testing.T) {
	testtier.Full(t, "writes a long log or history")
	runWithoutCollector(t, 1<<40, 30*time.Second, func(string) error {
		percent := debug.SetGCPercent(-1)
		debug.SetGCPercent(percent)
		if percent < 0 {
			t.Error("the garbage collector is off while the report is written")
		}
		return nil
	})
}
