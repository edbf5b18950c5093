package trial

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/record/family"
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
	if successes == 0 {
		f.unreachable(f.Detail+" ("+f.injects[0].Detail+")", "Check the target's "+row.Name+" operation and, if only one role has it, define it in that role; or run it without overlapping faults.")
	} else if changes, counted := f.effects[history.LeaderChanges]; counted {
		f.Detail += ", " + plural.Count(changes, "leader change")
		if changes == 0 {
			f.Reach = counts.NoEffect
		}
	}
}
