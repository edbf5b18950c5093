package pacing

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
)

// The load may be what keeps a system from recovering between two faults, but a node that fails beside others needs the full load.
func TestOnlyATotalOutageStalls(t *testing.T) {
	const healed, waited = 2 * time.Second, 10 * time.Second
	for outcome, wantStall := range map[history.Outcome]bool{history.Info: true, history.OK: false} {
		config := Config{Extends: true, Limit: 45 * time.Second, Timeout: MinTimeout, Ledger: service.NewLedger(false)}
		p := New(config)
		fault := history.Event{Type: history.Inject, Fault: 1, Family: "pause", Nodes: []string{"n1"}}
		p.Injected(time.Second, fault, 3)
		fault.Type = history.Heal
		p.Healed(healed, fault)
		next := history.Event{Type: history.Inject, Fault: 2, Family: "pause", Planned: healed}
		var decision Decision
		for now := healed; now <= healed+waited; now += Poll {
			o := history.Operation{Kind: history.Write, Key: "k", Node: "n2", Invoke: now, Complete: now + 1, Outcome: outcome}
			config.Ledger.Observe(&o, nil, config.Timeout)
			decision = p.Decide(now+1, next, false)
		}
		if stalls := decision.Stalled >= relaxEvery; stalls != wantStall {
			t.Errorf("with the outcome %v, it has stalled for %v of %v", outcome, decision.Stalled, decision.Unserved)
		}
	}
}
