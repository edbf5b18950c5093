package classicbugs

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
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
