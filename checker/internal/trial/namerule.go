package trial

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

const needsPOSIX = " This may need the POSIX rule for file names: an earlier power loss undid a change that ext4 would have kept," +
	" because its directory was not synced."

// nameRule returns a sentence, with a leading space, if a violation at the given time may need the POSIX rule for the
// durability of names.
func nameRule(run *history.Run, at time.Duration) string {
	unmeasured := map[int]bool{} // the power losses so far by number, and whether they have the mode posix
	for _, e := range run.Events {
		if e.Type == history.Inject && marks.RowOf(e.Of()).LosesUnsyncedData && e.Time <= at {
			unmeasured[e.Fault] = e.Mode == string(cluster.POSIX)
		}
		isEarlierRestart := e.Type == history.Restart && e.Time-e.Took <= at
		if isEarlierRestart && (crash{}).powerLoss(e.Mode, e.Activity).dropsNames {
			return needsPOSIX
		}
		_, found := unmeasured[e.Fault]
		if !found || e.Type != history.Heal || e.Activity == nil || len(e.Activity.Counts) == 0 {
			continue
		}
		if e.Activity.Counts[history.CommittedNamesLost] > 0 {
			return needsPOSIX
		}
		delete(unmeasured, e.Fault)
	}
	for _, posix := range unmeasured {
		if posix {
			return needsPOSIX
		}
	}
	return ""
}
