package trial

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestConnectionsFromBeforeARestartAreNoOutage(t *testing.T) {
	for name, test := range map[string]struct{ firstFailing, violations int }{
		"old clients": {firstFailing: 1},
		"new clients": {firstFailing: 11, violations: 1},
	} {
		run := &history.Run{
			Manifest: history.Manifest{Version: history.Version, Nodes: []string{"n1"}, Timeout: time.Second, Claim: history.Claim{Available: history.OnEveryNode}},
			Events: []history.Event{
				{Type: history.PhaseBegins, Phase: history.Faults},
				{Time: time.Second, Type: history.Inject, Fault: 1, Family: "kill", Nodes: []string{"n1"}},
				{Time: time.Second + time.Millisecond, Type: history.Heal, Fault: 1, Family: "kill", Nodes: []string{"n1"}},
			},
		}
		write := func(process int, at time.Duration, outcome history.Outcome) {
			run.History.Operations = append(run.History.Operations,
				history.Operation{Process: process, Node: "n1", Kind: history.Write, Invoke: at, Complete: at + 1, Outcome: outcome})
		}
		for process := range 5 {
			write(process, time.Millisecond, history.OK)
		}
		write(0, 2*time.Second, history.OK)
		for i := range 4 {
			write(test.firstFailing+i, time.Duration(3+i)*time.Second, history.Info)
		}
		if got, _ := EveryNodeAnswers(run); len(got) != test.violations {
			t.Errorf("%s: got %v, want %d violations", name, got, test.violations)
		}
	}
}
