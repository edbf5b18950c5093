package rashomontest_test

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// A verboseRecorder collects progress too.
type verboseRecorder struct {
	*recorder
	progress strings.Builder
}

func (r *verboseRecorder) Output() io.Writer { return &r.progress }

func TestClusterThatDoesNotStart(t *testing.T) {
	testtier.RealTime(t, "waits for a time limit")
	setFlag(t, "test.v", "true")
	silent := rashomontest.System{
		Command: "sleep", Args: func(rashomontest.Node) []string { return []string{"60"} },
		Dial: store.Dial, Nodes: 1, Faults: "kill", Timeouts: rashomontest.Timeouts{Start: 300 * time.Millisecond},
	}
	for name, call := range map[string]func(testing.TB, rashomontest.System){
		"Run":  func(t testing.TB, s rashomontest.System) { rashomontest.Run(t, s) },
		"Hunt": func(t testing.TB, s rashomontest.System) { rashomontest.Hunt(t, s) },
	} {
		t.Run(name, func(t *testing.T) {
			r := &verboseRecorder{recorder: record(t)}
			call(r, silent)
			failure := r.failures.String()
			t.Log(failure)
			wantMatches(t, failure, `(?s)^INCONCLUSIVE: sleep could not be tested\n.* start sleep: .* 300ms\s+\(System.Timeouts.Start\)`)
			wantMatches(t, r.progress.String(), `sleep: starting a 1-node cluster`)
			if wrong := regexp.MustCompile(`hunt[^.]|<run directory>|--[a-z]|Trial\.|rashomon-trials-`).FindString(failure); wrong != "" {
				t.Errorf("the failure mentions %q", wrong)
			}
			_, logs, _ := strings.Cut(strings.TrimSpace(failure), "\nlogs           ")
			files, _ := filepath.Glob(filepath.Join(logs, "n1/*.log"))
			if len(files) == 0 {
				t.Fatalf("%s has no log of n1", logs)
			}
			if log, err := os.ReadFile(files[0]); !strings.Contains(string(log), "n1 start") {
				t.Errorf("the node's log is %q, %v", log, err)
			}
		})
	}
}

// The function runs in the trial's process, whose test output the user does not see.
func TestFailureInTheTrialsProcessIsShown(t *testing.T) {
	testtier.RealTime(t, "runs processes")
	r := record(t)
	rashomontest.Run(r, rashomontest.System{
		Command: "false", Dial: store.Dial, Nodes: 1, Faults: "kill",
		Args: func(n rashomontest.Node) []string {
			if n.Data != "" { // A real node has a directory.
				t.Error("no certificate")
			}
			return nil
		},
	})
	wantMatches(t, r.failures.String(), `the test reported: start_test.go:\d+: no certificate`)
}
