package trial

import (
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	neverSucceeded = "some operations never succeeded"
	// minAttempts is how many updates it takes to tell what a node does with their kind.
	minAttempts = 10
)

// Untested returns what a history could not show, whether it is a trial's or imported.
func Untested(run *history.Run, s statistics.Statistics, counter *counts.Counter) (untested counts.NotTested) {
	if run.Manifest.Replayed { // a shrunk run keeps only what its violation needs
		return nil
	}
	unanswered := neverAnswered(run)
	for _, kind := range slices.Sorted(maps.Keys(s.Kinds)) {
		if s.Kinds[kind].OK == 0 {
			untested = append(untested, counts.Untested{Text: neverSucceeded, Feature: string(kind)})
		} else if nodes := unanswered[kind]; len(nodes) > 0 {
			untested = append(untested, counts.Untested{Text: neverSucceeded, Feature: string(kind) + " at " + strings.Join(nodes, " and ")})
		}
	}
	untested = append(untested, unobserved(run)...)
	if idleDuringFaults(run) {
		untested = append(untested, counts.Untested{Text: "no operation succeeded while a fault was active"})
	}
	if counter != nil && mayHideDuplicate(run) {
		untested = append(untested, counts.Untested{Text: "updates with unknown outcomes could hide one that was applied twice", Feature: string(history.Increment)})
	}
	return untested
}

// neverAnswered returns, for each kind of update, the nodes that answered none although they acknowledged other updates.
func neverAnswered(run *history.Run) map[history.Kind][]string {
	type place struct {
		node string
		kind history.Kind
	}
	attempts, answered, acknowledged := map[place]int{}, map[place]bool{}, map[string]int{}
	for o := range run.History.Each() {
		if !run.Manifest.Kinds.OfOperation(o).Updates {
			continue
		}
		at := place{o.Node, o.Kind}
		attempts[at]++
		if o.Answered() {
			answered[at] = true
		}
		if o.Outcome == history.OK {
			acknowledged[o.Node]++
		}
	}
	nodes := map[history.Kind][]string{}
	for at, count := range attempts {
		if count >= minAttempts && !answered[at] && acknowledged[at.node] >= minAttempts {
			nodes[at.kind] = append(nodes[at.kind], at.node)
			slices.Sort(nodes[at.kind])
		}
	}
	return nodes
}

// idleDuringFaults reports whether operations were tried during the faults, and none was answered before their end.
func idleDuringFaults(run *history.Run) (idle bool) {
	faults := xslices.Filter(incident.Until(run.Events, history.Never), func(f incident.Incident) bool { return f.Type == history.Inject })
	if len(faults) == 0 {
		return false
	}
	for o := range run.History.Each() {
		for _, f := range faults {
			end := f.End
			if f.Heal != nil {
				end -= f.Heal.Took
			}
			if o.Invoke < f.Time || o.Invoke >= end || kvop.IsLocal(o.Kind) {
				continue
			}
			if o.Answered() && o.Complete < end {
				return false
			}
			idle = true
		}
	}
	return idle
}

// mayHideDuplicate reports whether a counter was read to be more than its acknowledged increments, or one was decreased,
// while others had unknown outcomes. A check must then assume that those took effect.
func mayHideDuplicate(run *history.Run) bool {
	type total struct {
		acknowledged, highest int64
		unknown, decreased    bool
	}
	var all []*total
	totalOf := xslices.ByKey(&all, func(string) *total { return &total{} })
	for o := range run.History.Each() {
		switch t := totalOf(o.Key); {
		case o.Kind == history.Increment && o.Outcome == history.Info:
			t.unknown = true
		case o.Kind == history.Increment && o.Outcome == history.OK:
			t.acknowledged += o.Input.At(0)
			t.decreased = t.decreased || o.Input.At(0) < 0
		case o.Outcome == history.OK && o.Output.Len() > 0:
			t.highest = max(t.highest, o.Output.At(0))
		}
	}
	return slices.ContainsFunc(all, func(t *total) bool { return t.unknown && (t.decreased || t.highest > t.acknowledged) })
}
