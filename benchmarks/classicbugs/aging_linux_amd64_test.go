package classicbugs

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// testOldCluster finds a bug that needs more writes than a trial has, and repeats the run in a process that must
// age the cluster again.
func testOldCluster(t *testing.T, binary string) {
	const correct, broken = "engine=compacting", "engine=compacting,bug=old-log-kept-open"
	dir := t.TempDir()
	output, verdict := execute(t, binary, dir, "hunt", target(t, broken), "--nemesis=kill", "--seed=1", "--seeds=200", "--parallel=1")
	found, _ := filepath.Glob(filepath.Join(dir, "runs", "classic*"))
	if !strings.HasPrefix(verdict, "FAIL") || len(found) == 0 {
		t.Fatal(output)
	}
	manifest, err := history.ReadManifest(found[0])
	if err != nil || !strings.Contains(manifest.Command, " --age "+strconv.Itoa(manifest.Age)) {
		t.Fatalf("the run has the age %d and the command %q: %v", manifest.Age, manifest.Command, err)
	}

	if output, verdict := execute(t, binary, dir, "run", "--replay", found[0], "--dir=again"); !strings.HasPrefix(verdict, "FAIL") {
		t.Fatal(output)
	}
	first, _ := os.ReadFile(filepath.Join(found[0], history.HistoryFile))
	if second, err := os.ReadFile(filepath.Join(dir, "again", history.HistoryFile)); err != nil || !bytes.Equal(first, second) {
		t.Errorf("the replay has another history: %v", err)
	}
	if output, verdict := execute(t, binary, dir, "run", target(t, correct), "--replay", found[0]); !strings.HasPrefix(verdict, "PASS") {
		t.Error(output)
	}
	if output, _ := execute(t, binary, dir, "run", target(t, correct), "--world=process", "--age=10"); !strings.Contains(output, "--age: aging needs") {
		t.Error(output)
	}
}

// The trial's own writes reach no snapshot, so only the aged data shows this bug.
func TestEmptySnapshot(t *testing.T) {
	testtier.Nightly(t, "repeats with a whole server what the harness's tests show")
	binary := buildCommand(t)
	for bug, want := range map[string]string{"empty-snapshot": "FAIL: .*lost commit", "none": `PASS: no violations found in \d+ operations$`} {
		output, verdict := execute(t, binary, t.TempDir(), "run", target(t, "engine=compacting,bug="+bug), "--world=sim", "--age=5500", "--nemesis=none",
			"--nodes=1", "--rate=50", "--warmup=200ms", "--duration=1s", "--recovery=200ms", "--seed=1")
		if !regexp.MustCompile(want).MatchString(verdict) {
			t.Error(output)
		}
	}
}
