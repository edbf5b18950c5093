package trial

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// forcedStops returns the graceful stops in which a dependency had to be killed.
func forcedStops(run *history.Run) []incident.Incident {
	layout := topology.Of(run.Manifest)
	return xslices.Filter(incident.Until(run.Events, history.Never), func(f incident.Incident) bool { return layout.IsForcedStop(f.Event) })
}

func describeForcedStop(f incident.Incident) string {
	if isUnsignaled(f) {
		return fmt.Sprintf("The stop signal did not reach the server of the dependency %s, which was killed at %s", cmp.Or(f.Role, plural.And(f.Nodes)), timespan.InSeconds(f.Time))
	}
	return fmt.Sprintf("The dependency %s did not stop within its grace period, and was killed at %s", cmp.Or(f.Role, plural.And(f.Nodes)), timespan.InSeconds(f.Time))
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
// otherwise "".
func LostByDependency(run *history.Run, v anomaly.Violation) string {
	for _, f := range forcedStops(run) {
		if spans(v, f) {
			return fmt.Sprintf("%s. It may have lost data then, so what followed (%s) does not count against the system under test.", describeForcedStop(f), v.Anomaly)
		}
	}
	return ""
}

// spans reports whether a violation was seen after a forced stop, and may rest on data from before it. Assertions and
// drivers do not say which data they rest on.
func spans(v anomaly.Violation, stop incident.Incident) bool {
	if v.Anomaly == anomaly.AssertionFailed {
		return stop.Activity.Counts[marks.AlreadyFailed] == 0
	}
	before := slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return o.Invoke < stop.Time || o.Kind == history.DriverRun })
	after := slices.ContainsFunc(v.Witness, func(o history.Operation) bool { return o.Complete > stop.Time })
	return before && after
}
