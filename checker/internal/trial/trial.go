// Package trial judges what a trial shows besides its operations: whether nodes lived,
// whether the cluster served again after the faults, whether what it acknowledged was
// looked for then, and whether it tested anything. All are pure functions of the run.
package trial

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Violations are what a trial shows besides one order of its operations: that nodes
// ended by themselves, that logs have lines that they must not have, that the cluster
// did not serve again.
func Violations(run *history.Run) []anomaly.Violation {
	return slices.Concat(crashes(run), forbiddenLines(run), messageStorms(run), noProgress(run), noRecovery(run), stuckNodes(run), readBack(run))
}

// Gaps say what a trial did not come to see: a final phase, nodes that serve again, or
// what became of acknowledged updates, of which so many were not looked for.
func Gaps(run *history.Run) (gaps []string, uncoveredUpdates int) {
	if run.PhaseBegins(history.Done) == history.Never {
		return []string{"The trial stopped before its final reads finished, so lost writes could go undetected. Run it again."}, 0
	}
	if len(messageStorms(run)) > 0 {
		return []string{"A message storm ended the trial early, so lost writes could go undetected."}, 0
	}
	for _, e := range run.Events {
		if e.Type == history.PhaseBegins && e.Phase == history.Settling && e.Reason != "" {
			return []string{fmt.Sprintf("When the final reads had to stop, %s, so updates may be late or lost: %s.", sentence.OneLine(e.Detail), sentence.OneLine(e.Reason))}, 0
		}
	}
	if run.Manifest.Replayed || len(noRecovery(run)) > 0 { // which says that nothing could be read
		return nil, 0
	}
	gap, count := uncovered(run)
	if gap != "" {
		gaps = append(gaps, gap)
	}
	if gaps = append(gaps, unserved(run)...); len(gaps) > 0 {
		if advice := leaderOnlyAdvice(run); advice != "" {
			gaps = slices.Insert(gaps, 0, advice)
		}
	}
	return gaps, count
}

// Warnings say what makes a trial worth less than it seems, but change no verdict.
func Warnings(run *history.Run, s statistics.Statistics) []string {
	return slices.Concat(shortFaults(run, s), unservedFaults(run), fewAnswers(s), stalls(run), bypassed(run, s), neverCame(run, s), livenessWarnings(run))
}

// eventsOf returns the run's events of one type.
func eventsOf(run *history.Run, of history.EventType) []history.Event {
	return xslices.Filter(run.Events, func(e history.Event) bool { return e.Type == of })
}
