// Package spectest tests package spec with a built-in target and the reports. Nothing imports it, so
// users do not download what those need.
package spectest

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/targets/paxos"
	"github.com/rashomon-io/rashomon/targets/raft"
)

// repeatingWorld claims to be deterministic, or not, whatever the runtime. Package overlay tests that
// equal trials then have equal histories.
type repeatingWorld struct {
	worlds.Virtual
	repeats bool
}

func (w repeatingWorld) Repeats() bool { return w.repeats }

// batch is a setting that replayIn gives to paxos, whose nodes ignore it.
var batch = harness.Setting{Name: "batch", Values: []string{"1", "8"}}

// replayIn runs a trial in a new directory. Only paxos is certain to pass, because hashicorp/raft has bugs.
func replayIn(t *testing.T, repeats bool, described spec.Trial) (*history.Run, checker.Result) {
	t.Helper()
	catalog := spec.Catalog{
		Target: func(name string) (harness.Target, error) {
			if name == "raft" {
				return raft.Target(raft.Options{}), nil
			}
			target := paxos.Target(paxos.Options{})
			target.Settings = []harness.Setting{batch}
			return target, nil
		},
		World: func(spec.Trial, harness.Target) (cluster.World, error) {
			return repeatingWorld{sim.World(), repeats}, nil
		},
	}
	trial, err := catalog.Resolve(t.Context(), described)
	if err != nil {
		t.Fatal(err)
	}
	trial.Dir = t.TempDir()
	run, result, err := harness.Run(t.Context(), trial)
	if err != nil {
		t.Fatal(err)
	}
	return run, result
}

func TestReplay(t *testing.T) {
	testtier.Full(t, "simulates trials")
	first, result := replayIn(t, true, spec.Trial{
		Target: "paxos", Nemesis: "latency,overlap", Interval: 300 * time.Millisecond, Nodes: 3, Rate: 100, Seed: 5,
		Quiet: 200 * time.Millisecond, Duration: time.Second, Recovery: 500 * time.Millisecond,
		Settings: map[string]string{batch.Name: batch.Values[1]}, SyncTime: 2 * time.Millisecond,
	})
	result.Violations = []anomaly.Violation{{Anomaly: anomaly.StaleRead}} // as if it had a bug that is now fixed
	if err := runfiles.WriteJSON(filepath.Join(first.Dir, history.ResultFile), result); err != nil {
		t.Fatal(err)
	}

	t.Run("repeats the trial as it was requested", func(t *testing.T) {
		again, _ := replayIn(t, true, spec.Trial{Replay: first.Dir})
		got, want := again.Manifest, first.Manifest
		if got.Request == nil || want.Request.Timeout != 0 {
			t.Fatalf("the requests are %+v and %+v; want both, with the timeout left open", got.Request, want.Request)
		}
		got.Started, got.Request.Events, want.RecordedAnomaly = want.Started, want.Request.Events, string(anomaly.StaleRead)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got  %+v\nwant %+v", got, want)
		}
	})

	t.Run("says that the violation did not recur", func(t *testing.T) {
		again, result := replayIn(t, false, spec.Trial{Replay: first.Dir})
		if again.Manifest.Nemesis != "replay" {
			t.Errorf("the nemesis is %q, want the recorded faults", again.Manifest.Nemesis)
		}
		var text strings.Builder
		reports.Text(&text, again, result)
		for _, output := range []string{text.String(), harness.Summary(again, result)} {
			if !strings.Contains(strings.SplitN(output, "\n", 2)[0], ": the recorded violation (stale read) did not recur") {
				t.Errorf("output:\n%s", output)
			}
		}
	})

	t.Run("keeps the recorded faults as its plan if a setting changes", func(t *testing.T) {
		again, _ := replayIn(t, true, spec.Trial{Replay: first.Dir, Rate: 50})
		want, _ := os.ReadFile(filepath.Join(first.Dir, history.NemesisFile))
		got, err := os.ReadFile(filepath.Join(again.Dir, runfiles.PlanDir, history.NemesisFile))
		if err != nil || !bytes.Equal(got, want) || again.Manifest.RatePerSecond != 50 {
			t.Errorf("rate %v, error %v, plan:\n%s", again.Manifest.RatePerSecond, err, got)
		}
	})

	t.Run("obeys an edited schedule", func(t *testing.T) {
		edited := *first
		edited.Events = nil
		for _, e := range first.Events {
			if e.Fault == 0 {
				edited.Events = append(edited.Events, e)
			}
		}
		dir := t.TempDir()
		if err := runfiles.WriteRun(dir, &edited); err != nil {
			t.Fatal(err)
		}
		if again, _ := replayIn(t, true, spec.Trial{Replay: dir}); again.Manifest.Nemesis != "none" {
			t.Errorf("the nemesis is %q, want none", again.Manifest.Nemesis)
		}
	})
}
