package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestAgreesWithTheWholeCommand(t *testing.T) {
	testtier.Nightly(t, "builds the command and two workers for the simulation")
	whole, err := overlay.Binary(t.Context(), rebuild.Command, nil)
	testtier.NeedsPatchedRuntime(t, err)
	plain := filepath.Join(t.TempDir(), "rashomon")
	goCommand(t, "build", "-ldflags=-w", "-o", plain, rebuild.Command)
	for _, target := range []string{"raft", root + "/examples/files/gostore.yaml"} {
		record := func(binary string, env ...string) string {
			dir := t.TempDir()
			run := exec.CommandContext(t.Context(), binary, "run", target, "--world=sim", "--nodes=3", "--rate=60", "--seed=1", "--dir", dir)
			run.Env = append(os.Environ(), env...)
			output, err := run.CombinedOutput()
			if _, missing := os.Stat(filepath.Join(dir, history.ReportFile)); missing != nil {
				t.Fatalf("%s has no report: %v\n%s", target, err, output)
			}
			return read(t, filepath.Join(dir, history.HistoryFile)) + read(t, filepath.Join(dir, history.NemesisFile))
		}
		want := record(whole, overlay.Environment...) // without a worker
		if record(whole) != want {
			t.Errorf("%s has another history if the whole command is its worker", target)
		}
		if record(plain) != want {
			t.Errorf("%s has another history in a slim worker", target)
		}
	}
}
