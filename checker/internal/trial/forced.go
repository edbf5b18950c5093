package trial

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/incident"
	"github.com/rashomon-io/rashomon/internal/record/topology"
)

// forcedStops returns the graceful stops in which a dependency had to be killed.
func forcedStops(run *history.Run) []incident.Incident {
	return xslices.Filter(incident.Until(run.Events, history.Never), func(f incident.Incident) bool {
		if f.Activity == nil || len(topology.Of(run.Manifest).Tested(f.Nodes)) == len(f.Nodes) {
			return false
		}
		exits, counted := f.Activity.Counts[history.Exits]
		return counted && exits < int64(len(f.Nodes))
	})
}

func describeForcedStop(f incident.Incident) string {
	return fmt.Sprintf("The dependency %s did not stop within its grace period, and was killed at %s", cmp.Or(f.Role, plural.And(f.Nodes)), sentence.Seconds(f.Time))
}

const stopAdvice = " Give its role the stop-signal that ends it, such as SIGINT for PostgreSQL, or a longer stop-grace-period (in Go, StopSignal and StopGracePeriod)."

// forcedStopWarning returns a sentence on the first such stop.
func forcedStopWarning(run *history.Run) []string {
	if stops := forcedStops(run); len(stops) > 0 {
		return []string{describeForcedStop(stops[0]) + "." + stopAdvice}
	}
	return nil
}

// LostByDependency returns a sentence if a violation may only show that a dependency lost data when it had to be killed, and
// otherwise "". That is so if its witness has operations from before and after the kill.
func LostByDependency(run *history.Run, v anomaly.Violation) string {
	for _, f := range forcedStops(run) {
		before := slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return o.Invoke < f.Time })
		after := slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return o.Complete > f.Time })
		if before && after {
			return describeForcedStop(f) + "; data vanished around that restart, which says nothing about the system under test."
		}
	}
	return ""
}
