package trial

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// coverMaintenance sets the row of stop or of a target's operation. The faults hit this many nodes.
func (f *familyCoverage) coverMaintenance(row *family.Row, nodes int64) {
	if row.Graceful {
		exits := f.effects[history.Exits]
		f.Detail = fmt.Sprintf("%s exited on the stop signal, %d had to be killed", plural.Count(exits, "node"), nodes-exits)
		if exits == 0 {
			f.Reach = counts.NoEffect
		}
		return
	}
	successes := f.effects[history.Successes]
	f.Detail = fmt.Sprintf("%d of %s succeeded", successes, plural.Count(nodes, "operation"))
	if successes == 0 && f.alwaysInterrupted() {
		f.Reach = counts.NoEffect
		f.Detail += ", because episodes took their nodes away"
	} else if successes == 0 {
		f.unreachable(f.Detail+" ("+f.injects[0].Detail+")", "Check the target's "+row.Name+" operation and, if only one role has it, define it in that role; or run it without overlapping faults.")
	} else if changes, counted := f.effects[history.LeaderChanges]; counted {
		f.Detail += ", " + plural.Count(changes, "leader change")
		if changes == 0 {
			f.Reach = counts.NoEffect
		}
	}
}

// alwaysInterrupted reports whether each of the family's operations was in an episode that had another fault at its node.
// The failure of such an operation says nothing about how the target defines it.
func (f *familyCoverage) alwaysInterrupted() bool {
	interrupted := 0
	var own, others []history.Event // the faults of the current episode
	for _, e := range f.run.Events {
		switch {
		case cue.Of(e) == cue.Begin:
			own, others = nil, nil
		case cue.Of(e) == cue.End:
			victims := xslices.FlatMap(others, func(e history.Event) []string { return e.Nodes })
			isVictim := func(node string) bool { return slices.Contains(victims, node) }
			interrupted += xslices.Count(own, func(e history.Event) bool { return slices.ContainsFunc(e.Nodes, isVictim) })
			own, others = nil, nil
		case e.Type == history.Inject && e.Family == f.Name:
			own = append(own, e)
		case e.Type == history.Inject:
			others = append(others, e)
		}
	}
	return interrupted == len(f.injects)
}
