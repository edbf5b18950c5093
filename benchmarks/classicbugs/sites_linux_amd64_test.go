package classicbugs

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

// testShrunkSiteFault kills a server that has just truncated a file, and requires that the shrunk run keeps that
// site and replays. The set is one file, so every such kill loses data, whereas a register may still be empty.
func testShrunkSiteFault(t *testing.T, binary string) {
	source, err := os.ReadFile("server/files.go")
	if err != nil {
		t.Fatal(err)
	}
	before, _, _ := strings.Cut(string(source), "os.Create(")
	site := fmt.Sprint("server/files.go:", strings.Count(before, "\n")+1)

	dir := t.TempDir()
	if output, verdict := execute(t, binary, dir, "run", target(t, "engine=files,bug=overwrite-in-place"), "--world=sim", "--workload=set",
		"--nemesis=pause,kill:writer@after:"+site, "--nodes=1", "--rate=30", "--duration=5s", "--seed=1", "--dir=whole"); !strings.HasPrefix(verdict, "FAIL") {
		t.Fatal(output)
	}
	output, _ := execute(t, binary, dir, "shrink", "whole", "--for=10s")
	shrunk, _ := filepath.Glob(filepath.Join(dir, "runs", "*shrunk*"))
	if len(shrunk) != 1 {
		t.Fatal(output)
	}
	if faults, err := os.ReadFile(filepath.Join(shrunk[0], history.NemesisFile)); err != nil || !strings.Contains(string(faults), site) {
		t.Errorf("the shrunk run has no fault at %s: %v\n%s", site, err, faults)
	}
	if output, verdict := execute(t, binary, dir, "run", "--replay", shrunk[0]); !strings.HasPrefix(verdict, "FAIL") {
		t.Error(output)
	}
}
