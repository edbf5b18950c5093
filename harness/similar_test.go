package harness_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// savedWriteAndRead returns a directory like those that "shrink --test" writes.
func savedWriteAndRead(t *testing.T, neighbours string) string {
	t.Helper()
	dir, plan := t.TempDir(), &history.Run{Manifest: history.Manifest{
		Nodes: []string{"n1", "n2"}, Concurrency: 2, Quiet: time.Second, Faults: time.Second, Recovery: time.Second, Timeout: time.Second, Seed: 1, Replayed: true,
	}}
	for i, phase := range []history.Phase{history.Quiet, history.Faults, history.Recovery, history.Final, history.Done} {
		plan.Events = append(plan.Events, history.Event{Time: time.Duration(i) * time.Second, Type: history.PhaseBegins, Phase: phase})
	}
	plan.History.Operations = []history.Operation{
		{Process: 0, Kind: history.Write, Key: "k", Input: history.Ints(1), Invoke: time.Second, Complete: time.Second, Outcome: history.OK},
		{Process: 1, Kind: history.Read, Key: "k", Invoke: 2 * time.Second, Complete: 2 * time.Second, Outcome: history.OK},
	}
	if err := history.WriteRun(dir, plan); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "neighbours.json"), []byte(neighbours), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestCheckConfirmsTheFixOfASavedRun(t *testing.T) {
	testtier.Full(t, "simulates trials")
	t.Chdir(t.TempDir()) // where the directories of failed runs stay
	const often = `{"version": 1, "seed": 1, "replayed": {"failed": 5, "runs": 10}}`
	for _, c := range []struct {
		name, neighbours string
		lostWrite        int // counting from 1 over all runs
		want             string
	}{
		{"fixed", often, 0, ""},
		{"only the replay passes", often, 3, "it is not fixed (stale read): similar runs failed in 5 of 10 before, 1 of "},
		{"the failing run can be traced", often, 3, "next rashomon shrink "},
		{"too rare", `{"version": 1, "seed": 1, "replayed": {"failed": 1, "runs": 2}}`, 0, "not confirmed: similar runs failed in 1 of 2 before, 0 of 16 now"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv(harness.ReplayVariable, savedWriteAndRead(t, c.neighbours))
			synctest.Test(t, func(t *testing.T) {
				s, writes := new(store), 0
				var mu sync.Mutex // The control run has concurrent clients.
				s.around = func(_ context.Context, _, kind string, do func()) error {
					mu.Lock()
					defer mu.Unlock()
					if kind == "write" {
						writes++
						if writes == c.lostWrite {
							clear(s.values) // all runs share them
							return nil
						}
					}
					do()
					return nil
				}
				test := &fakeTB{TB: t}
				harness.Check(test, harness.Trial{Target: s.target(), Workload: workloads.Register{}})
				if !strings.Contains(strings.Join(strings.Fields(test.failed), " "), c.want) || (test.failed == "") != (c.want == "") {
					t.Errorf("got %q, want %q", test.failed, c.want)
				}
			})
		})
	}
}
