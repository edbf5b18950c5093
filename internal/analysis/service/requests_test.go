package service

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

func TestAModelsReadsDoNotHideItsFailingWrites(t *testing.T) {
	var run history.Run
	for at := time.Duration(0); at < time.Second; at += 10 * time.Millisecond {
		run.History.Operations = append(run.History.Operations,
			history.Operation{Node: "n1", Kind: opclass.ModelRead, Invoke: at, Complete: at + 1, Outcome: history.OK},
			history.Operation{Node: "n1", Kind: "op", Invoke: at, Complete: at + 1, Outcome: history.Fail, Error: "no quorum"})
	}
	for class, want := range map[opclass.Class]time.Duration{opclass.Reads: time.Second, opclass.Updates: 0} {
		if got := Of(&run).Timeline(class, []string{"n1"}, Span{From: 0, To: time.Second}); !got.Measured() || got.Up() != want {
			t.Errorf("%s: got %+v, want service for %v", class, got, want)
		}
	}
}

func TestASideServesWhileAnExistingSessionDoes(t *testing.T) {
	const step, expires = 50 * time.Millisecond, 3 * time.Second
	var run history.Run
	read := func(process int, at time.Duration, served bool) {
		o := history.Operation{Process: process, Node: "n1", Kind: history.Read, Invoke: at, Complete: at + 1, Outcome: history.OK}
		if !served {
			o.Outcome, o.Error = history.Fail, "no session"
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	for at := time.Duration(0); at < 5*time.Second; at += step {
		read(0, at, at < expires)
		read(1, at+step/2, false)
	}
	if up := Of(&run).Timeline(opclass.Reads, []string{"n1"}, Span{From: 0, To: 5 * time.Second}).Up(); (up - expires).Abs() > step {
		t.Errorf("served reads for %v, want %v", up, expires)
	}
}

func TestARarelyAskedNodeDoesNotHideAnOutageOfUpdates(t *testing.T) {
	const step = 20 * time.Millisecond
	outage := Span{From: 2 * time.Second, To: 2400 * time.Millisecond}
	for updatesGoOn, want := range map[bool]time.Duration{false: outage.Length(), true: 0} {
		var run history.Run
		ask := func(node string, kind history.Kind, at time.Duration, served bool) {
			o := history.Operation{Node: node, Kind: kind, Invoke: at, Complete: at + 1, Outcome: history.OK}
			if !served {
				o.Outcome, o.Error = history.Fail, "no leader"
			}
			run.History.Operations = append(run.History.Operations, o)
		}
		for at := time.Duration(0); at < 4*time.Second; at += step {
			served := !outage.Contains(at)
			ask("n1", history.Read, at, served)
			ask("n2", history.Read, at, served)
			ask("n1", history.Write, at, served)
			if served || updatesGoOn {
				ask("n2", history.Write, at, true)
			}
		}
		if got := Of(&run).Timeline(opclass.Updates, []string{"n1", "n2"}, Span{To: 4 * time.Second}).Down(); (got - want).Abs() > 2*step {
			t.Errorf("if updates go on at n2 (%t), they were out for %v, want %v", updatesGoOn, got, want)
		}
	}
}
