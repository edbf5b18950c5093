package checker

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// duringKill reports whether n1 of a serviceRun is down.
func duringKill(at time.Duration) bool {
	return at < 160*time.Second && at%(50*time.Second)/time.Second == 10
}

func TestAnswersOfNodesThatWereDown(t *testing.T) {
	type client func(o *history.Operation, latest history.Value)
	succeed := func(o *history.Operation) { o.Outcome, o.Error = history.OK, "" }
	var swallows client = func(o *history.Operation, _ history.Value) {
		if o.Kind == history.Write {
			succeed(o)
		}
	}
	var caches client = func(o *history.Operation, latest history.Value) {
		if o.Kind == history.Read {
			succeed(o)
			o.Output = latest
		}
	}
	var routes client = func(o *history.Operation, latest history.Value) {
		if o.Kind == history.Write {
			o.Input = latest
		}
		swallows(o, latest)
		caches(o, latest)
	}
	var reportsRoute client = func(o *history.Operation, latest history.Value) {
		routes(o, latest)
		o.ServedBy = "n2"
	}
	for name, c := range map[string]struct {
		client       client
		nodes        []string
		want         Conformance
		warning, why string
	}{
		"correct":                    {client: func(*history.Operation, history.Value) {}, want: AsClaimed},
		"swallows errors, only node": {client: swallows, want: Undecided, why: "ignores the errors of updates"},
		"swallows errors":            {client: swallows, nodes: []string{"n2"}, want: AsClaimed, warning: "ignores their errors"},
		"leased cache":               {client: caches, want: AsClaimed, warning: "caches reads"},
		"one endpoint":               {client: routes, nodes: []string{"n2"}, want: AsClaimed, warning: "another address"},
		"reports its route":          {client: reportsRoute, nodes: []string{"n2"}, want: AsClaimed},
		"another server":             {client: routes, want: Undecided, why: "does not talk to these nodes"},
	} {
		run := serviceRun(func(time.Duration) bool { return true })
		run.Manifest.Nodes = append(run.Manifest.Nodes, c.nodes...)
		var latest history.Value
		for i := range run.History.Operations {
			switch o := &run.History.Operations[i]; {
			case duringKill(o.Invoke):
				c.client(o, latest)
			case o.Kind == history.Write:
				latest = o.Input
			}
		}
		result := Check(t.Context(), run, Register, Options{})
		warning := result.Client
		if result.AsClaimed != c.want || !strings.Contains(result.Why(), c.why) || !strings.Contains(warning, c.warning) || c.warning == "" && warning != "" {
			t.Errorf("%s: %s (%s), with the warning %q", name, result.AsClaimed, result.Why(), warning)
		}
	}
}

func TestCrashFailsDespiteWrongClient(t *testing.T) {
	run := serviceRun(func(time.Duration) bool { return true })
	for i := range run.History.Operations {
		run.History.Operations[i].Outcome, run.History.Operations[i].Error = history.OK, ""
	}
	run.Events = append(run.Events, history.Event{Time: 162 * time.Second, Type: history.Crash, Nodes: []string{"n1"}})
	result := Check(t.Context(), run, Register, Options{})
	if got := result.Unexpected(run.Manifest.Claim); len(got) != 1 || got[0] != "node crashed" {
		t.Errorf("got %q, want only the crash", got)
	}
}

func TestPartlyStoppedNodeMayAnswer(t *testing.T) {
	for _, partly := range []history.Event{{Family: "pause", Shape: "goroutine"}, {Family: "kill", Processes: "sentinel"}} {
		run := serviceRun(func(time.Duration) bool { return true })
		for i := range run.History.Operations {
			if o := &run.History.Operations[i]; o.Kind == history.Write {
				o.Outcome, o.Error = history.OK, ""
			}
		}
		for i := range run.Events {
			if e := &run.Events[i]; e.Fault > 0 {
				e.Family, e.Shape, e.Processes = partly.Family, partly.Shape, partly.Processes
			}
		}
		result := Check(t.Context(), run, Register, Options{})
		if result.AsClaimed != AsClaimed || result.Client != "" {
			t.Errorf("%s: %s, %q", partly.Family, result.Why(), result.Notes)
		}
	}
}
