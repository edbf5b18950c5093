package observer

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

func TestOnlyALeaderIsReadIfOnlyItServes(t *testing.T) {
	answered := history.Operation{Kind: history.Read, Outcome: history.OK}
	failed := history.Operation{Kind: history.Read, Outcome: history.Fail, Error: "down"}
	acknowledged := history.Operation{Kind: history.Write, Outcome: history.OK}
	refused := history.Operation{Kind: history.Write, Outcome: history.Fail, Error: "read-only"}
	timedOut := history.Operation{Kind: history.Write, Outcome: history.Info, Error: "timeout", Complete: time.Second}
	for name, c := range map[string]struct {
		seen []history.Operation
		want bool
	}{
		"a standby":         {[]history.Operation{answered, refused}, false},
		"a leader":          {[]history.Operation{acknowledged, answered}, true},
		"a cut-off leader":  {[]history.Operation{acknowledged, timedOut, answered}, true},
		"a demoted leader":  {[]history.Operation{acknowledged, refused, answered}, false},
		"a node that fails": {[]history.Operation{acknowledged, refused, failed}, true},
	} {
		all := New(Config{
			Plan:    &capability.Heartbeat{Read: func(int, string) history.Operation { return history.Operation{Kind: history.Read} }},
			Workers: 3, Slots: 1, PerSlot: 1, LeaderOnly: true, Interval: func() time.Duration { return time.Second },
		})
		for _, o := range c.seen {
			o.Node = "n1"
			all.Completed(&o)
		}
		observer := all.Observer(all.First())
		_, due := observer.Next("n1", 0, nil)
		if _, again := observer.Next("n1", due, nil); (again == 0) != c.want {
			t.Errorf("%s is read: %t, want %t", name, again == 0, c.want)
		}
	}
}

func TestAHeartbeatIsReadBackWhoeverHasWrittenIt(t *testing.T) {
	read := func(slot int, _ string) history.Operation {
		return history.Operation{Kind: history.Read, Key: []string{"a", "b", "c"}[slot]}
	}
	all := New(Config{Plan: &capability.Heartbeat{Read: read, OwnKeys: true, Registers: true}, Workers: 24, Slots: 3, PerSlot: 4})
	all.Completed(&history.Operation{Process: all.First(), Kind: history.Write, Key: "a", Outcome: history.Fail, Error: "refused"})
	all.Completed(&history.Operation{Process: all.First(), Kind: history.Write, Key: "c", Input: history.Ints(1), Outcome: history.OK})
	if got := all.FinalReads("n1"); len(got) != 1 || got[0].Key != "c" {
		t.Errorf("got the final reads %v, want one of c", got)
	}
}
