package service

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

func TestAModelsReadsDoNotHideItsFailingWrites(t *testing.T) {
	var run history.Run
	for at := time.Duration(0); at < time.Second; at += 10 * time.Millisecond {
		run.History.Operations = append(run.History.Operations,
			history.Operation{Node: "n1", Kind: serving.ModelRead, Invoke: at, Complete: at + 1, Outcome: history.OK},
			history.Operation{Node: "n1", Kind: "op", Invoke: at, Complete: at + 1, Outcome: history.Fail, Error: "no quorum"})
	}
	for class, want := range map[serving.Class]time.Duration{serving.Reads: time.Second, serving.Updates: 0} {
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
	if up := Of(&run).Timeline(serving.Reads, []string{"n1"}, Span{From: 0, To: 5 * time.Second}).Up(); (up - expires).Abs() > step {
		t.Errorf("served reads for %v, want %v", up, expires)
	}
}
