package backoff

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestResumed(t *testing.T) {
	cut := func(link string) history.Event {
		return history.Event{Family: "partition", Mode: "silent", Links: []string{link}}
	}
	type span struct {
		fault    history.Event
		from, to time.Duration // in seconds
	}
	for name, test := range map[string]struct {
		faults []span
		want   time.Duration
	}{
		"as long again":          {[]span{{cut("n1>n2"), 10, 18}}, 27},
		"at most two minutes":    {[]span{{cut("n1>n2"), 0, 500}}, 620},
		"before it has resumed":  {[]span{{cut("n1>n2"), 0, 8}, {cut("n2>n1"), 10, 20}}, 41},
		"after it has resumed":   {[]span{{cut("n1>n2"), 0, 2}, {cut("n1>n2"), 10, 20}}, 31},
		"on another path":        {[]span{{cut("n1>n2"), 0, 8}, {cut("n1>n3"), 10, 20}}, 31},
		"a reset":                {[]span{{history.Event{Family: "partition", Mode: "reset", Links: []string{"n1>n2"}}, 0, 8}}, 0},
		"a kill":                 {[]span{{history.Event{Family: "kill", Nodes: []string{"n1"}}, 0, 8}}, 0},
		"a short power loss":     {[]span{{history.Event{Family: "powerloss", Nodes: []string{"n1"}}, 0, 1}}, 16},
		"a cut, then power loss": {[]span{{cut("n1>n2"), 0, 10}, {history.Event{Family: "powerloss", Nodes: []string{"n2"}}, 11, 20}}, 41},
	} {
		tracker := NewTracker(cluster.Names(3))
		for i, s := range test.faults {
			s.fault.Type, s.fault.Fault = history.Inject, i+1
			tracker.Note(s.fault, s.from*time.Second)
			tracker.Note(history.Event{Type: history.Heal, Fault: i + 1}, s.to*time.Second)
		}
		if got := tracker.Resumed(); got != test.want*time.Second {
			t.Errorf("%s: got %v, want %v", name, got, test.want*time.Second)
		}
	}
}
