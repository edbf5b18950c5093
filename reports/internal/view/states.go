package view

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// maxStates bounds the states of nodes that are drawn.
const maxStates = 2000

// A state is what a node was in for a while, when it did not just serve.
type state struct {
	Node  string        `json:"node"`
	Hue   string        `json:"hue"`
	Label string        `json:"label"` // "down"
	From  time.Duration `json:"from"`
	To    time.Duration `json:"to"`
}

// A leader is a node that led from a time on, as its log says, or at a time, as the system said
// when a fault asked. Only logs tell terms.
type leader struct {
	Node string        `json:"node"`
	Term string        `json:"term,omitempty"`
	At   time.Duration `json:"at"`
}

// states are those of a run that lasted until end.
func states(run *history.Run, end time.Duration) []state {
	all := []state{}
	begin := func(node, hue, label string, at time.Duration) int {
		all = append(all, state{node, hue, label, at, end})
		return len(all) - 1
	}
	faulty, exited, absent := map[int][]int{}, map[string]int{}, map[string]int{} // places in all
	settle := func(members []string, at time.Duration) {
		for _, node := range run.Nodes() {
			i, away := absent[node]
			switch member := slices.Contains(members, node); {
			case member && away:
				all[i].To = at
				delete(absent, node)
			case !member && !away:
				absent[node] = begin(node, family.Members.Name, "not a member", at)
			}
		}
	}
	settle(run.Members(-1), 0)
	for _, e := range run.Events {
		switch e.Type {
		case history.Inject:
			if label := condition(inPlainWords(e)); label != "" {
				for _, node := range e.Nodes {
					faulty[e.Fault] = append(faulty[e.Fault], begin(node, hue(e.Family), label, e.Time))
				}
			}
		case history.Heal:
			for _, i := range faulty[e.Fault] {
				all[i].To = e.Time
				if gone, found := exited[all[i].Node]; found && e.Of().Ends { // it was started again
					all[gone].To = e.Time
					delete(exited, all[i].Node)
				}
			}
		case history.Crash:
			for _, node := range e.Nodes {
				exited[node] = begin(node, crash, "exited", e.Time)
				if e.Mode == marks.Restarted {
					all[exited[node]].To = e.Time + runpolicy.Backoff(1)
					delete(exited, node)
				}
			}
		case history.Members:
			settle(e.Nodes, e.Time)
		}
	}
	return all[:min(len(all), maxStates)]
}

// condition is that of a fault's nodes in a word or two; empty if the fault is not of nodes.
func condition(e history.Event) string {
	family := e.Of()
	label := family.Name
	switch {
	case family.Instant || family.On == history.OnLinks:
		return ""
	case family.Ends:
		label = "down"
	case family.Away:
		label = "paused"
	case e.Detail != "":
		label += " " + e.Detail
	}
	return strings.TrimSpace(e.Processes + " " + label)
}

// leaders are where another node was found to lead than before, or one had been elected.
func leaders(events []history.Event, elected []leader) []leader {
	found := slices.Clone(elected)
	for _, e := range events {
		if e.Leader != "" {
			found = append(found, leader{Node: Clean(e.Leader, textLimit), At: e.Time})
		}
	}
	slices.SortStableFunc(found, func(a, b leader) int { return cmp.Compare(a.At, b.At) })
	all := []leader{}
	for _, next := range found {
		if news := len(all) == 0 || next.Term != "" || next.Node != all[len(all)-1].Node; news && len(all) < maxFaults {
			all = append(all, next)
		}
	}
	return all
}
