package trial

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestLivenessVerdicts(t *testing.T) {
	const timedOut = "no update was acknowledged"
	write := func(node string, second time.Duration, outcome history.Outcome) history.Operation {
		return history.Operation{Node: node, Kind: history.Write, Invoke: second * time.Second, Complete: second * time.Second, Outcome: outcome}
	}
	for _, c := range []struct {
		name               string
		check              history.Event // from 10 s to 30 s
		later              []history.Operation
		violation, warning string
	}{
		{name: "served", later: []history.Operation{write("n1", 29, history.OK)}},
		{name: "storm with progress", check: history.Event{Elections: 9}, warning: "9 elections in 20.000 s while the quorum of n1 and n2 was healthy; faults left in place: pause of n3"},
		{name: "skipped", check: history.Event{Reason: "n1 was not running"}, warning: "skipped: n1 was not running"},
		{
			name: "stopped serving", check: history.Event{Detail: timedOut, Elections: 9},
			later:     []history.Operation{write("n1", 11, history.OK), write("n1", 25, history.Info), write("n1", 31, history.OK)},
			violation: "no update for 19.000 s; faults left in place: pause of n3; there was an election storm, with at least 9 elections",
		},
		{name: "asked only early", check: history.Event{Detail: timedOut}, later: []history.Operation{write("n1", 11, history.Info)}, warning: "inconclusive"},
		{
			name: "served through another node", check: history.Event{Detail: timedOut},
			later: []history.Operation{write("n1", 25, history.Info), write("n3", 25, history.OK)}, warning: "inconclusive",
		},
		{
			name: "served only outside", check: history.Event{Detail: timedOut},
			later:     []history.Operation{write("n1", 25, history.Info), write("n2", 25, history.Info), write("n3", 25, history.OK)},
			violation: "no update for 20.000 s",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			check := c.check
			check.Type, check.Nodes, check.Time, check.Took = history.Liveness, []string{"n1", "n2"}, 30*time.Second, 20*time.Second
			run := &history.Run{
				History: history.History{Operations: append([]history.Operation{write("n1", 1, history.OK)}, c.later...)},
				Events:  []history.Event{{Time: 9 * time.Second, Type: history.Inject, Fault: 1, Family: "pause", Nodes: []string{"n3"}}, check},
			}
			var violation string
			for _, v := range noProgress(run) {
				violation += v.Sentence
			}
			for _, text := range [][2]string{{violation, c.violation}, {strings.Join(livenessNotes(run), "\n"), c.warning}} {
				if got, want := text[0], text[1]; !strings.Contains(got, want) || (got == "") != (want == "") {
					t.Errorf("got %q, want %q", got, want)
				}
			}
		})
	}
}

func TestStormFromProbes(t *testing.T) {
	check := history.Event{Type: history.Liveness, Nodes: []string{"n1", "n2"}, Time: 30 * time.Second, Took: 20 * time.Second}
	for _, c := range []struct {
		name   string
		node   string // goes through the terms 2 to 7 during the check
		before uint64 // the highest term until then
		storm  bool
	}{
		{"in the quorum", "n1", 1, true},
		{"outside the quorum", "n3", 1, false},
		{"catching up", "n1", 7, false},
	} {
		samples := []history.Sample{{Time: 9 * time.Second, Node: "n2", NodeState: history.NodeState{Term: c.before}}}
		for term := uint64(2); term <= 7; term++ {
			samples = append(samples, history.Sample{Time: time.Duration(10+term) * time.Second, Node: c.node, NodeState: history.NodeState{Term: term}})
		}
		warnings := livenessNotes(&history.Run{Events: []history.Event{check}, Probes: &history.Probes{Samples: samples}})
		if storm := strings.Contains(strings.Join(warnings, ""), "at least 6 elections"); storm != c.storm || !storm && len(warnings) > 0 {
			t.Errorf("%s: got %q", c.name, warnings)
		}
	}
}
