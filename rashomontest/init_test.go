package rashomontest_test

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestFailedInitIsQuoted(t *testing.T) {
	trial, err := rashomontest.System{Command: "sh", Dial: store.Dial, Nodes: 1, Init: func(n rashomontest.Node) rashomontest.Init {
		return rashomontest.Init{Files: map[string][]byte{"why": []byte("no room on " + n.Name)}, Args: []string{"-c", "cat why; echo; exit 3"}}
	}}.Trial()
	if err != nil {
		t.Fatal(err)
	}
	trial.Dir, trial.Workload = t.TempDir(), workloads.Register{}
	if _, _, err = harness.Run(t.Context(), trial); err == nil {
		t.Fatal("the trial ran")
	}
	wantMatches(t, err.Error(), `n1 could not be initialized: its init command exited with status 3: no room on n1`)
}
