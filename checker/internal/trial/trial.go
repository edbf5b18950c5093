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
	outages, _ := EveryNodeAnswers(run)
	long, _ := longOutages(run)
	return slices.Concat(crashes(run), forbiddenLines(run), messageStorms(run), noProgress(run), outages, long, noRecovery(run), stuckNodes(run), readBack(run))
}

// Gaps are sentences on what a trial did not observe: what became of the acknowledged updates, and whether the nodes
// served again.
type Gaps struct{ Data, Service []string }

// All returns each sentence once.
func (g Gaps) All() []string { return xslices.Distinct(slices.Concat(g.Data, g.Service)) }

func cutShort(text string) Gaps { return Gaps{Data: []string{text}, Service: []string{text}} }

// GapsOf returns a trial's gaps, and the number of acknowledged updates that nothing read back.
func GapsOf(run *history.Run) (gaps Gaps, uncoveredUpdates int) {
	if run.PhaseBegins(history.Done) == history.Never {
		return cutShort("The trial stopped before its final reads finished, so lost writes could go undetected. Run it again."), 0
	}
	if len(messageStorms(run)) > 0 {
		return cutShort("A message storm ended the trial early, so lost writes could go undetected."), 0
	}
	for _, e := range run.Events {
		if e.Type == history.PhaseBegins && e.Phase == history.Settling && e.Reason != "" {
			return Gaps{Data: []string{fmt.Sprintf("When the final reads had to stop, %s, so updates may be late or lost: %s. The wait (--settle-timeout) lasted about %.0f s.",
				sentence.OneLine(e.Detail), sentence.OneLine(e.Reason), (run.PhaseBegins(history.Done) - e.Time).Seconds())}}, 0
		}
	}
	if run.Manifest.Replayed || len(noRecovery(run)) > 0 { // which says that nothing could be read
		return Gaps{}, 0
	}
	gap, count := uncovered(run)
	if gap != "" {
		gaps.Data = []string{gap}
	}
	_, failingKeys := longOutages(run)
	gaps.Service = append(unserved(run), failingKeys...)
	first := &gaps.Data
	if gap == "" {
		first = &gaps.Service
	}
	if len(*first) > 0 {
		if advice := leaderOnlyAdvice(run); advice != "" {
			*first = slices.Insert(*first, 0, advice)
		}
	}
	return gaps, count
}

// Warnings say what makes a trial worth less than it seems, but change no verdict.
func Warnings(run *history.Run, s statistics.Statistics) []string {
	return slices.Concat(shortFaults(run, s), unservedFaults(run), fewAnswers(run, s), stalls(run), bypassed(run, s), neverCame(run, s), livenessWarnings(run))
}

// eventsOf returns the run's events of one type.
func eventsOf(run *history.Run, of history.EventType) []history.Event {
	return xslices.Filter(run.Events, func(e history.Event) bool { return e.Type == of })
}
