package trial

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A key's outage is left out only beside another violation, and only if no node served enough to have reached that key.
func TestFailsNearlyAll(t *testing.T) {
	const healed, ended = 10 * time.Second, 20 * time.Second
	found := []anomaly.Violation{{Anomaly: anomaly.NoRecovery}}
	for name, test := range map[string]struct {
		failedOfTen map[string]int
		violations  []anomaly.Violation
		want        bool
	}{
		"every node":         {map[string]int{"n1": 9, "n2": 9}, found, true},
		"one node":           {map[string]int{"n1": 9, "n2": 0}, found, false},
		"half everywhere":    {map[string]int{"n1": 5, "n2": 5}, found, false},
		"no other violation": {map[string]int{"n1": 9, "n2": 9}, nil, false},
	} {
		run := &history.Run{
			Manifest: history.Manifest{Version: history.Version, Nodes: []string{"n1", "n2"}, Timeout: time.Second},
			Events:   []history.Event{{Time: healed / 2, Type: history.PhaseBegins, Phase: history.Faults}},
		}
		for turn := range 400 {
			at := ended * time.Duration(turn) / 400
			for process, node := range run.Manifest.Nodes {
				write := history.Operation{Process: process, Node: node, Kind: history.Write, Invoke: at, Complete: at + 1, Outcome: history.OK}
				if at >= healed && turn%10 < test.failedOfTen[node] {
					write.Outcome = history.Info
				}
				run.History.Operations = append(run.History.Operations, write)
			}
		}
		r := recovery{run: run, wait: history.Event{Type: history.Unserved, Time: ended}, since: healed, violations: test.violations}
		if got := r.failsNearlyAll(); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
