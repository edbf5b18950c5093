package trial

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
)

// NotRestarted returns why the data was not read again after a restart of all nodes, or "" if it was.
func NotRestarted(run *history.Run) string {
	restarts := eventsOf(run, history.Restart)
	switch {
	case len(restarts) == 0:
		return "the trial did not end with one"
	case restarts[0].Reason == "" && restarts[0].Detail != "":
		return "the cluster did not serve after it"
	}
	return sentence.OneLine(restarts[0].Reason)
}

// AfterRestart reports whether a violation appeared only after the restart of all nodes that ends a trial.
func AfterRestart(run *history.Run, v anomaly.Violation) bool {
	return slices.ContainsFunc(eventsOf(run, history.Restart), func(e history.Event) bool { return e.Reason == "" && v.At() >= e.Time })
}
