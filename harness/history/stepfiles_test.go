package history_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	. "github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

func TestPackedRunLeavesStepsOnDisk(t *testing.T) {
	dir, want := t.TempDir(), []Step{{Appended, 1, 1, "set x 1"}, {Committed, 1, 1, ""}}
	written := new(Run)
	for at := range time.Duration(100) {
		written.History.Operations = append(written.History.Operations, Operation{Kind: Read, Key: "x", Outcome: OK, Invoke: 2*at + 1, Complete: 2*at + 2})
	}
	if err := errors.Join(runfiles.WriteRun(dir, written), runfiles.WriteSteps(dir, "n1", want)); err != nil {
		t.Fatal(err)
	}
	var run *Run
	for _, leave := range []bool{false, true} {
		var err error
		if run, err = (ReadOptions{Pack: true, LeaveSteps: leave, MemoryBytes: 40_000}).ReadRun(dir); err != nil {
			t.Fatal(err)
		}
		if loaded := run.Steps["n1"] != nil; loaded == leave {
			t.Errorf("with LeaveSteps %v, Steps is %v", leave, run.Steps)
		}
		if got := slices.Collect(run.StepsOf("n1")); !slices.Equal(got, want) {
			t.Errorf("with LeaveSteps %v, the steps are %v, want %v", leave, got, want)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, StepsDir, "n1.log"), []byte("commit 1 1\nnonsense\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	if got := slices.Collect(run.StepsOf("n1")); len(got) != 2 || got[1].Type != Cut {
		t.Errorf("the steps of a damaged file are %v, want a commit and a cut", got)
	}
}
