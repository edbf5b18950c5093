// Package trial judges what a trial shows besides its operations: whether nodes lived,
// whether the cluster served again after the faults, whether what it acknowledged was
// looked for then, and whether it tested anything. All are pure functions of the run.
package trial

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/locks"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/checker/internal/trial/leaks"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Findings are what a trial shows besides one order of its operations.
type Findings struct {
	// Violations say that nodes ended by themselves, that logs have forbidden lines, or that the cluster did not serve again.
	Violations []anomaly.Violation
	Gaps       Gaps
	// Uncovered counts the acknowledged updates that nothing read back.
	Uncovered int
	// Unrecovered means that reads or updates still failed on every node when the harness stopped waiting.
	Unrecovered bool

	unobserved []string // notes
}

// Check returns the findings of a trial, which may have clients, drivers or both.
func Check(whole *history.Run) (f Findings) {
	run, _ := driverrun.Separate(whole)
	wait, _ := lastUnserved(run, "")
	loads, paced := []*recovery{recoveryOf(run, wait)}, run
	if run.Manifest.Drivers != "" {
		runs, _ := driverrun.AsRequests(whole)
		loads = append(loads, recoveryOf(runs, driversWait(runs)))
		if run.Manifest.Drivers == history.DrivenAlone {
			paced = runs
		}
	}
	for _, r := range loads {
		r.checkOutages()
	}
	ended := exitsOf(whole)
	for _, e := range eventsOf(run, history.Unserved) {
		if e.Mode == service.HealthMode && !slices.ContainsFunc(ended.looping, func(exit history.Event) bool { return slices.Equal(exit.Nodes, e.Nodes) }) {
			loads = append(loads, &recovery{run: run, wait: e, since: e.Time - e.Took})
			loads[len(loads)-1].checkHealth()
		}
	}
	outages, _ := EveryNodeAnswers(whole)
	unrecovered := xslices.FlatMap(loads, func(r *recovery) []anomaly.Violation { return r.violations })
	leaderless, unawaited := unled(run)
	stuck, stalled := noFailover(paced)
	f.Violations = slices.Concat(crashes(run, ended), forbiddenLines(run), messageStorms(run), stuck, noProgress(paced), outages, unrecovered, leaderless, readBack(run))
	f.Violations = slices.Concat(f.Violations, locks.NoExpiry(run), leaks.Check(run))
	f.Gaps, f.Uncovered = gapsOf(run, loads)
	f.Gaps.Service = slices.Concat(f.Gaps.Service, ended.gaps(), unawaited, stalled)
	f.Unrecovered = wait.Detail != "" || loads[0].total
	f.unobserved = unobservedFailover(paced)
	return f
}

// Gaps are sentences on what a trial did not observe: what became of the acknowledged updates, and whether the nodes
// served again.
type Gaps struct{ Data, Service []string }

// All returns each sentence once.
func (g Gaps) All() []string { return xslices.Distinct(slices.Concat(g.Data, g.Service)) }

func cutShort(text string) Gaps { return Gaps{Data: []string{text}, Service: []string{text}} }

// gapsOf returns a trial's gaps, and the number of acknowledged updates that nothing read back.
func gapsOf(run *history.Run, loads []*recovery) (gaps Gaps, uncoveredUpdates int) {
	if run.PhaseBegins(history.Done) == history.Never {
		return cutShort("The trial stopped before its final reads finished, so lost commits could go undetected. Run it again."), 0
	}
	if len(messageStorms(run)) > 0 {
		return cutShort("A message storm ended the trial early, so lost commits could go undetected."), 0
	}
	for _, e := range run.Events {
		if e.Type == history.PhaseBegins && e.Phase == history.Settling && e.Reason != "" {
			return Gaps{Data: []string{fmt.Sprintf("When the final reads had to stop, %s, so updates may be late or lost: %s. The wait (--settle-timeout) lasted about %.0f s.",
				sentence.OneLine(e.Detail), sentence.OneLine(e.Reason), (run.PhaseBegins(history.Done) - e.Time).Seconds())}}, 0
		}
	}
	if run.Manifest.Replayed || loads[0].total { // which says that nothing could be read
		return Gaps{}, 0
	}
	gap, count := uncovered(run)
	if gap != "" {
		gaps.Data = []string{gap}
	}
	gaps.Service = xslices.FlatMap(loads, func(r *recovery) []string { return r.gaps })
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

// Notes are facts about how a trial went.
func (f Findings) Notes(run *history.Run, s statistics.Statistics) []string {
	return slices.Concat(
		forcedStopWarning(run), f.unobserved, fewAnswers(run, s), stalls(run),
		bypassed(run, s), livenessNotes(run), rivals(run), conflicts(run),
	)
}

// eventsOf returns the run's events of one type.
func eventsOf(run *history.Run, of history.EventType) []history.Event {
	return xslices.Filter(run.Events, func(e history.Event) bool { return e.Type == of })
}
