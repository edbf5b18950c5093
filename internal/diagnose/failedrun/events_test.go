package failedrun

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// needing returns a result of reduction.need under which at most one of the events with the given probabilities is needed.
func needing(each ...float64) func(...int) float64 {
	return func(events ...int) float64 { return xslices.Sum(events, func(i int) float64 { return each[i] }) }
}

func TestOnlyWhatReplaysShowIsNamed(t *testing.T) {
	const ms = time.Millisecond
	c := &Case{
		Run: &history.Run{Events: []history.Event{
			{Type: history.Inject, Fault: 1, Family: "clock", Time: 300 * ms, Nodes: []string{"n1"}},
			{Type: history.Inject, Fault: 2, Family: "eio", Time: 200 * ms, Nodes: []string{"n2"}},
			{Type: history.Inject, Fault: 3, Family: "eio", Time: 100 * ms, Nodes: []string{"n3"}},
		}},
		Violation: anomaly.Violation{Key: "k", Witness: []history.Operation{{Node: "n1", Invoke: 400 * ms, Complete: 410 * ms, Outcome: history.OK}}},
	}
	trace := inspect.Trace{Injected: inspect.Injected{Failures: []inspect.DiskFailure{
		{Node: "n3", Time: 210 * ms, Call: "write", File: "k"},
		{Node: "n2", Time: 220 * ms, Call: "write", File: "index"},
		{Node: "n2", Time: 230 * ms, Call: "sync", File: "k.log", Caller: "main.save (disk.go:7)"},
	}}}
	const diskError = `disk error on n2 since 0.200 s, which hit the sync of n2's file "k.log" by main.save (disk.go:7)`
	for want, need := range map[string]func(...int) float64{
		"[] [wrong clock 1 disk error 2]":                                           needing(0.6, 0.3, 0.1),
		"[" + diskError + "] [disk error 1 wrong clock 1]":                          needing(0.01, 0.95, 0.04),
		"[one or more of 2 events such as this: " + diskError + "] [wrong clock 1]": needing(0.01, 0.5, 0.49),
	} {
		found := c.conclude(c.events(trace), []int{0, 1, 2}, need, trace)
		got := fmt.Sprint(xslices.Map(found.Events, func(e cause.Event) string { return e.Text }), found.Open)
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestEventsAreSelectedAndDescribed(t *testing.T) {
	const ms, caller = time.Millisecond, "main.save (disk.go:7)"
	c := &Case{
		Run: &history.Run{Events: []history.Event{
			{Type: history.Inject, Fault: 1, Family: "latency", Time: 900 * ms, Links: []string{"n1>n2"}, Detail: "50ms via a proxy"},
			{Type: history.Inject, Fault: 2, Family: "powerloss", Time: 1500 * ms, Nodes: []string{"n1"}},
			{Type: history.Inject, Fault: 3, Family: "kill", Time: 5000 * ms, Nodes: []string{"n2"}}, // after the violation
		}},
		Violation: anomaly.Violation{Key: "k", Witness: []history.Operation{
			{Node: "n1", Invoke: 1000 * ms, Complete: 1100 * ms, Outcome: history.OK}, {Node: "n2", Invoke: 2000 * ms, Complete: 2010 * ms, Outcome: history.OK},
		}},
	}
	trace := inspect.Trace{
		Lost:     map[int][]string{2: {"n1 log: 8 bytes written by " + caller + ", never synced, lost"}},
		Messages: []inspect.Message{{From: "n1", To: "n2", Sent: 1001 * ms, Bytes: 9, Fate: inspect.Delayed, Label: "HTTP PUT /k"}},
		Injected: inspect.Injected{
			Losses: []string{caller}, Settings: []inspect.Setting{{Name: "age", Text: "old disks"}},
			Delays: []inspect.Delay{
				{Node: "n2", Time: 100 * ms, Length: 9 * ms, Site: "a.go:1"},
				{Node: "n2", Time: 200 * ms, Length: 9 * ms, Site: "b.go:2"},
				{Node: "n1", Time: 1050 * ms, Length: 2 * ms, Site: "b.go:2", Caller: "main.put (b.go:2)", Where: "before the lock"},
			},
		},
	}
	events := c.events(trace) // two faults, the loss, the setting and two sites
	for _, s := range []struct {
		kept []int
		want inspect.Selection
	}{
		{[]int{0, 1, 2, 3, 4, 5}, inspect.Selection{Faults: []int{2, 1}, NoRestart: true}},
		{[]int{0, 2, 4}, inspect.Selection{Faults: []int{2}, Delays: []string{"b.go:2"}, Settings: []string{}, NoRestart: true}},
		{nil, inspect.Selection{Faults: []int{}, Delays: []string{}, Losses: []string{}, Settings: []string{}, NoRestart: true}},
	} {
		s.want.Parts = []episode.Part{}
		if diff := cmp.Diff(s.want, c.selection(events, s.kept)); diff != "" {
			t.Errorf("keeping %v (-want +got):\n%s", s.kept, diff)
		}
	}

	if found := c.conclude(events, []int{0, 1}, needing(0.6, 0.6), trace); len(found.Events) != 1 || found.Events[0].Kind != "powerloss" {
		t.Errorf("got %v, want only the fault that has also destroyed data", found.Events)
	}
	found := c.conclude(events, []int{0, 1, 2, 3, 4}, needing(1, 1, 1, 0.1, 0.92, 0), trace)
	got := xslices.Map(found.Events, func(e cause.Event) string { return fmt.Sprint(e.Needed, " ", e.Text) })
	if diff := cmp.Diff([]string{
		`true power loss of n1 at 1.500 s, which lost an unsynced change to n1's file "log": 8 bytes written by main.save (disk.go:7)`,
		"true latency from n1 to n2 (50ms) since 0.900 s, which delayed HTTP PUT /k from n1 to n2",
		"false a goroutine of n1 delayed by 2.0 ms at 1.050 s, before the lock in main.put (b.go:2)",
	}, got); diff != "" || found.Undecided != 1 {
		t.Errorf("%d undecided, want 1 (-want +got):\n%s", found.Undecided, diff)
	}

	saves := codecoverage.Execution{Place: codecoverage.Place{Package: "example.com/kv", File: "disk.go", Function: "save", Line: 5}}
	saves.Slots.Add(1)
	ranked := []runfiles.SuspectLine{{Function: "kv.rare"}, {Function: "kv.save"}}
	lines := newRanking([]codecoverage.Execution{saves}, ms, time.Second).withEvents(ranked, found.Events)
	got = xslices.Map(lines, func(l runfiles.SuspectLine) string { return fmt.Sprint(l.Function, ":", l.Line) })
	if diff := cmp.Diff([]string{"kv.save:7", "main.put:2", "kv.rare:0"}, got); diff != "" {
		t.Errorf("suspect lines (-want +got):\n%s", diff)
	}
}

func TestReplaysCanLeaveOutTheFinalRestart(t *testing.T) {
	c := &Case{
		Run:       &history.Run{Events: []history.Event{{Type: history.Restart, Time: 5 * time.Second, Took: time.Second, Reason: "a node did not start again"}}},
		Violation: anomaly.Violation{Time: 6 * time.Second},
	}
	events := c.events(inspect.Trace{})
	if len(events) != 1 || c.selection(events, []int{0}).NoRestart || !c.selection(events, nil).NoRestart {
		t.Fatalf("the restart cannot be selected among %+v", events)
	}
	if found := c.conclude(events, nil, needing(1), inspect.Trace{}); len(found.Events) > 0 {
		t.Errorf("a replay failed without the restart, but the cause is %+v", found.Events)
	}
}
