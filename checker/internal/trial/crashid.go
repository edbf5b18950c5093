package trial

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

// alike groups crashes by their node, and then by their signature.
func alike(run *history.Run, crashes []history.Event) (groups [][]history.Event) {
	for _, node := range run.Nodes() {
		index := map[string]int{}
		for _, e := range crashes {
			if e.Nodes[0] != node {
				continue
			}
			signature := identity.OfCrash(e.Detail, e.Reason).String()
			if _, seen := index[signature]; !seen {
				index[signature] = len(groups)
				groups = append(groups, nil)
			}
			groups[index[signature]] = append(groups[index[signature]], e)
		}
	}
	return groups
}

// crashID returns the identity of a crash. It needs a restart if the node had only just started again.
func crashID(run *history.Run, crash history.Event) identity.ID {
	const starting = 2 * time.Second
	id := identity.OfCrash(crash.Detail, crash.Reason)
	for _, e := range run.Events {
		starts := e.Type == history.Restart && e.Took > 0 || e.Type == history.Heal && e.Of().Ends && slices.Contains(e.Nodes, crash.Nodes[0])
		if !starts || crash.Time < e.Time-e.Took || crash.Time > e.Time+starting {
			continue
		}
		id.Needs = []identity.Kind{identity.Restart}
		if marks.RowOf(e.Of()).Recreates {
			id.Needs = []identity.Kind{identity.KindOf(e.Family)}
		}
	}
	return id
}

// Unread says which acknowledged updates nothing read back after the faults, or returns "".
func Unread(run *history.Run) string {
	gap, _ := uncovered(run)
	return gap
}

// ServedAgain reports whether a node answered an operation between its last crash and a time, which is the run's end if
// it is zero.
func ServedAgain(run *history.Run, node string, before time.Duration) bool {
	before, crashed := cmp.Or(before, history.Never), history.Never
	for _, e := range eventsOf(run, history.Crash) {
		if slices.Contains(e.Nodes, node) && e.Time <= before {
			crashed = e.Time
		}
	}
	return model.AnyOperation(run.History, func(o *history.Operation) bool {
		return o.Server() == node && o.Invoke > crashed && o.Complete <= before && o.Answered() && !kvop.IsLocal(o.Kind)
	})
}
