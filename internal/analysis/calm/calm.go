// Package calm finds the periods of a run in which every node was up, connected and recovered. Only such time counts
// towards a bound on convergence, and only in such time can a system be expected to make an update safe.
package calm

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/backoff"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
)

// A Period is a time without faults.
type Period struct {
	// From is when the last fault had ended, and every node that was seen failing had answered again.
	From time.Duration
	// Connected is From, or the later time by which TCP is sure to have resumed every connection.
	Connected time.Duration
	// To is when the next fault began, or history.Never.
	To time.Duration
	// Readers are the replicas that answered reads in the period.
	Readers []string
}

// Periods are in the order of time.
type Periods []Period

// At returns the period that contains the whole operation, or nil.
func (periods Periods) At(o *history.Operation) *Period {
	i := sort.Search(len(periods), func(i int) bool { return periods[i].To > o.Invoke })
	if i == len(periods) || o.Invoke < periods[i].From || o.Complete > periods[i].To {
		return nil
	}
	return &periods[i]
}

// Before returns how long every node had been up, connected and recovered at a time.
func (periods Periods) Before(at time.Duration) time.Duration {
	if p := periods.At(&history.Operation{Invoke: at, Complete: at}); p != nil {
		return max(at-p.Connected, 0)
	}
	return 0
}

// Of returns the calm periods of a run.
func Of(run *history.Run) Periods {
	periods := betweenFaults(run)
	for o := range run.History.Each() {
		p := periods.At(&history.Operation{Invoke: o.Invoke})
		isRead := o.Outcome == history.OK && run.Manifest.Kinds.Of(o.Kind).Reads && !kvop.IsLocal(o.Kind)
		if p != nil && isRead && !slices.Contains(p.Readers, o.Server()) {
			p.Readers = append(p.Readers, o.Server())
		}
	}
	answers := service.AnswersOf(run)
	servers := slices.Collect(slices.Chunk(answers.Nodes(), 1))
	if run.Manifest.LeaderOnly { // the others refuse by design
		servers = [][]string{answers.Nodes()}
	}
	for i := range periods {
		p, healed := &periods[i], periods[i].From
		for _, nodes := range servers {
			ever, _ := answers.First(0, nodes...)
			if again, failed := answers.First(healed, nodes...); healed > 0 && ever.To != history.Never && failed < p.To {
				p.From = max(p.From, again.To)
			}
		}
		p.Connected = max(p.Connected, p.From)
	}
	return slices.DeleteFunc(periods, func(p Period) bool { return p.From >= p.To })
}

// betweenFaults returns the periods in which no fault was active, without looking at the operations.
func betweenFaults(run *history.Run) (periods Periods) {
	type span struct{ from, to time.Duration }
	// The harness heals all faults and starts all nodes before the recovery phase.
	// An imported history may not say when a fault ended.
	unhealed := func(begin time.Duration) span {
		if recovery := run.PhaseBegins(history.Recovery); recovery > begin {
			return span{begin, recovery}
		}
		return span{begin, history.Never}
	}
	var faults []span
	for _, f := range incident.Until(run.Events, history.Never) {
		if f.Over() {
			faults = append(faults, span{f.Begin, f.End})
		} else {
			faults = append(faults, unhealed(f.Begin))
		}
	}
	for _, e := range run.Events {
		switch e.Type {
		case history.Unrecognized:
			faults = append(faults, unhealed(e.Time))
		case history.Restart, history.Members, history.Heal:
			if e.Type != history.Restart || e.Took > 0 {
				faults = append(faults, span{e.Time - e.Took, e.Time})
			}
		}
	}
	slices.SortFunc(faults, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	var from time.Duration
	if run.Manifest.Age > 0 { // the nodes that were absent while it aged start after the warm-up
		from = run.Manifest.Quiet
	}
	for _, f := range append(faults, span{history.Never, history.Never}) {
		if from < f.from {
			periods = append(periods, Period{From: from, To: f.from})
		}
		from = max(from, f.to)
	}
	addBackoff(run, periods)
	return periods
}

// addBackoff sets Connected to when TCP has resumed after the earlier faults.
func addBackoff(run *history.Run, periods Periods) {
	if !backoff.Applies(run.Manifest.World) {
		return
	}
	tracker, events := backoff.NewTracker(run.Nodes()), run.Events
	for i := range periods {
		for ; len(events) > 0 && events[0].Time <= periods[i].From; events = events[1:] {
			tracker.Note(events[0], events[0].Time)
		}
		periods[i].Connected = tracker.Resumed()
	}
}
