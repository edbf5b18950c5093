package harness_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/nemesis"
)

// replayed runs the trial of a run directory again.
func replayed(t *testing.T, dir string) (*history.Run, checker.Result) {
	t.Helper()
	return run(t, &store{}, func(trial *harness.Trial) {
		trial.Nemesis = nemesis.Schedule{}
		again, err := trial.Replay(dir)
		if err != nil {
			t.Fatal(err)
		}
		*trial = again
	})
}

// Clients do the same at the same times, and once more if that is replayed.
func TestAReplayIssuesTheSameOperations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, _ := run(t, &store{}, nil)
		dir := first.Dir
		for range 2 {
			again, result := replayed(t, dir)
			if result.AsClaimed != checker.AsClaimed {
				t.Errorf("%s %s", result.Judgement(), result.Why())
			}
			dir = again.Dir
			want, got := first.Issued(), again.Issued()
			if len(want) != len(got) {
				t.Fatalf("%d clients, want %d", len(got), len(want))
			}
			for client := range want {
				if len(want[client]) != len(got[client]) {
					t.Fatalf("client %d: %d operations, want %d", client, len(got[client]), len(want[client]))
				}
				for i, w := range want[client] {
					g := got[client][i]
					if g.Kind != w.Kind || g.Key != w.Key || !g.Input.Equal(w.Input) || (g.Invoke-w.Invoke).Abs() > time.Millisecond {
						t.Fatalf("client %d issued %+v, want %+v", client, g, w)
					}
				}
			}
		}
	})
}

// A replay of two operations is a pass if nothing is wrong with them: it has shown what
// it should.
func TestAShortReplayIsAPass(t *testing.T) {
	dir := t.TempDir()
	short := &history.Run{Manifest: history.Manifest{
		Nodes: []string{"n1", "n2"}, Concurrency: 2, Quiet: time.Second, Faults: time.Second, Recovery: time.Second, Timeout: time.Second, Seed: 1,
	}}
	for i, phase := range []history.Phase{history.Quiet, history.Faults, history.Recovery, history.Final, history.Done} {
		short.Events = append(short.Events, history.Event{Time: time.Duration(i) * time.Second, Type: history.PhaseBegins, Phase: phase})
	}
	short.History.Operations = []history.Operation{
		{Process: 0, Kind: history.Write, Key: "k", Input: history.Ints(1), Invoke: 1500 * time.Millisecond, Complete: 1500 * time.Millisecond, Outcome: history.OK},
		{Process: 1, Kind: history.Read, Key: "k", Invoke: 1600 * time.Millisecond, Complete: 1600 * time.Millisecond, Outcome: history.OK},
	}
	if err := runfiles.WriteRun(dir, short); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		again, result := replayed(t, dir)
		if result.Verdict != checker.Valid || result.AsClaimed != checker.AsClaimed || !again.Manifest.Replayed {
			t.Errorf("%s: %s", result.Judgement(), result.Why())
		}
		if operations := again.History.Operations; len(operations) != 2 || operations[1].Output.Len() != 1 || operations[1].Node != "n2" {
			t.Errorf("%+v", operations)
		}
	})
}

// What a final operation was tried several times for was issued once.
func TestIssued(t *testing.T) {
	read := func(process int, at time.Duration, outcome history.Outcome) history.Operation {
		return history.Operation{Process: process, Kind: history.Read, Key: "k", Invoke: at, Outcome: outcome}
	}
	run := history.Run{Manifest: history.Manifest{Concurrency: 2}, Events: []history.Event{{Time: 5, Type: history.PhaseBegins, Phase: history.Final}}}
	run.History.Operations = []history.Operation{
		read(0, 1, history.Fail), read(0, 2, history.Info), read(2, 3, history.Fail),
		read(2, 6, history.Info), read(4, 7, history.Fail), read(4, 8, history.OK), read(4, 9, history.OK),
	}
	var times []time.Duration
	for _, o := range run.Issued()[0] {
		times = append(times, o.Invoke)
	}
	if want := []time.Duration{1, 2, 3, 6, 9}; len(times) != 5 || times[3] != want[3] || times[4] != want[4] {
		t.Errorf("issued at %v, want %v", times, want)
	}
}
