package checker

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/models/locks"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

func TestALeaseEnds(t *testing.T) {
	acquire := func(process int, second time.Duration, outcome history.Outcome) history.Operation {
		at := second * time.Second
		return history.Operation{Process: process, Node: "n1", Kind: history.Acquire, Key: "l", Invoke: at, Complete: at + time.Millisecond, Outcome: outcome}
	}
	granted, refused := acquire(1, 10, history.OK), acquire(2, 50, history.Fail)
	for name, c := range map[string]struct {
		operations []history.Operation
		events     []history.Event
		fails      bool
	}{
		"refused for 40 s":       {[]history.Operation{granted, refused}, nil, true},
		"refused for 20 s":       {[]history.Operation{granted, acquire(2, 30, history.Fail)}, nil, false},
		"perhaps acquired again": {[]history.Operation{granted, acquire(3, 40, history.Info), refused}, nil, false},
		"soon after a fault":     {[]history.Operation{granted, refused}, fault(1, "pause", "n2", 12, 40), false},
		"long after a fault":     {[]history.Operation{granted, refused}, fault(1, "pause", "n2", 12, 14), true},
		"by a wrong clock":       {[]history.Operation{granted, refused}, clockFault(1, "n1", 10, time.Minute), false},
		"after a wrong clock":    {[]history.Operation{granted, refused}, clockFault(1, "n1", 2, time.Minute), true},
	} {
		run := &history.Run{Events: c.events}
		run.History.Operations = c.operations
		run.Manifest = history.Manifest{Version: history.Version, Claim: guaranteeing("lock lease of 2s"), Defaults: defaults.All()}
		if found := locks.NoExpiry(run); (len(found) > 0) != c.fails {
			t.Errorf("%s: got %v", name, found)
		}
		run.Manifest.Defaults = nil
		if found := locks.NoExpiry(run); len(found) > 0 {
			t.Errorf("%s: a stored run got %v", name, found)
		}
	}
}
