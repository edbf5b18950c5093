package unseen

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/goccy/go-yaml"

	"github.com/rashomon-io/rashomon/benchmarks/internal/hunts"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

var (
	commandPath  = flag.String("command", "", "the rashomon binary to measure, which must have the patched runtime (default: this checkout's)")
	baseline     = flag.String("baseline", "", "another such binary, with which BenchmarkSpeed compares")
	budget       = flag.Duration("budget", 90*time.Second, "processor time for each bug")
	firstSeed    = flag.Int("seed", 1, "first seed")
	correctSeeds = flag.Int("correct-seeds", 200, "number of seeds for each correct store")
)

var stores = []string{"raft", "paxos"}

// bugsOf returns the path of a store's target file, and the names of its bugs.
func bugsOf(t testing.TB, store string) (file string, bugs []string) {
	t.Helper()
	var target struct{ Options struct{ Bug []string } }
	parent := "testdata"
	if store == "apstore" {
		parent = ".."
	}
	file, err := filepath.Abs(filepath.Join(parent, store, "store.yaml"))
	text, readErr := os.ReadFile(file)
	if err := errors.Join(err, readErr, yaml.Unmarshal(text, &target)); err != nil || len(target.Options.Bug) < 2 {
		t.Fatalf("%s has the bugs %q: %v", file, target.Options.Bug, err)
	}
	return file, target.Options.Bug[1:] // the first is none
}

// Each store's own tests show that its bugs do harm, and that it does none without them.
func TestBugsAreHarmful(t *testing.T) {
	testtier.Nightly(t, "runs the tests of two modules")
	for _, store := range stores {
		output, err := exec.CommandContext(t.Context(), "go", "test", "-C", filepath.Join("testdata", store), "-count=1", ".").CombinedOutput()
		if _, bugs := bugsOf(t, store); err != nil || len(bugs) != 12 {
			t.Errorf("%s has %d bugs, and its tests give %v:\n%s", store, len(bugs), err, output)
		}
	}
}

// command returns the binary to measure.
func command(t testing.TB) string {
	t.Helper()
	if *commandPath != "" {
		return *commandPath
	}
	binary, err := overlay.Binary(t.Context(), rebuild.Command, nil)
	if err != nil {
		t.Fatal(err)
	}
	return binary
}

// execute runs the binary to its end, and returns its output and its processor time.
func execute(t testing.TB, binary string, args ...string) (output string, took time.Duration) {
	t.Helper()
	run := exec.CommandContext(t.Context(), binary, args...)
	run.Dir = t.TempDir()
	text, err := run.CombinedOutput()
	if run.ProcessState == nil {
		t.Fatal(err)
	}
	return string(text), run.ProcessState.UserTime() + run.ProcessState.SystemTime()
}

// BenchmarkHunt hunts each bug once, and each correct store, and prints a table. Run it with -benchtime 1x -timeout 0.
func BenchmarkHunt(b *testing.B) {
	binary := command(b)
	rows := []string{"| Store | Bugs found | Median CPU s of those | Missed | False alarms |", "|---|---|---|---|---|"}
	for _, store := range append([]string{"apstore"}, stores...) {
		b.Run(store, func(b *testing.B) { rows = append(rows, huntStore(b, binary, store)) })
	}
	fmt.Println(strings.Join(rows, "\n"))
}

// huntStore returns the store's row of the table.
func huntStore(b *testing.B, binary, store string) string {
	file, bugs := bugsOf(b, store)
	hunts.Hunt{Binary: binary, Target: file, Seed: *firstSeed}.Compile(b)
	var times []time.Duration
	var missed []string
	for _, bug := range bugs {
		b.Run(bug, func(b *testing.B) {
			hunt := hunts.Hunt{Binary: binary, Target: file + ":bug=" + bug, Seed: *firstSeed}
			found, took := hunt.First(b, hunts.Limit{Budget: *budget})
			b.ReportMetric(took.Seconds(), "cpu-s")
			if found == nil {
				b.ReportMetric(0, "found")
				missed = append(missed, "`"+bug+"`")
				return
			}
			b.Logf("seed %d: %s", found.Seed, found.Title)
			b.ReportMetric(1, "found")
			times = append(times, took)
		})
	}
	median, alarms := hunts.Median(times), "not run"
	b.Run("correct", func(b *testing.B) {
		output, _ := execute(b, binary, "hunt", file, fmt.Sprint("--seed=", *firstSeed), fmt.Sprint("--seeds=", *correctSeeds), "--parallel=1", "--keep-going")
		if !strings.Contains(output, "PASS: ") {
			b.Fatal(output)
		}
		alarms = fmt.Sprintf("none in %d seeds", *correctSeeds)
	})
	return fmt.Sprintf("| `%s` | %d of %d | %s | %s | %s |", store, len(times), len(times)+len(missed), median, strings.Join(missed, ", "), alarms)
}
