package trial

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

func outageLimit(run *history.Run) time.Duration {
	return service.SilenceLimit(run.Manifest.Virtual, run.Manifest.SyncTime)
}

// patience returns how long the clients of a run waited for a node that had let a request time out, or 0 if that was no longer than usual.
func patience(run *history.Run) time.Duration {
	m := run.Manifest
	if !m.Defaults.Has(defaults.ComesBack) || m.Drivers == history.DrivenAlone {
		return 0
	}
	return service.Patience(m.Virtual, m.SyncTime, m.Timeout)
}

// HadLongOutage reports whether some node was out of reach for so long that another one which waited for it
// would have broken history.OnEveryNode.
func HadLongOutage(run *history.Run) bool {
	enough := max(outageLimit(run), 2*run.Manifest.Timeout, run.Manifest.Timeout+patience(run))
	began := map[int]time.Duration{}
	for _, e := range run.Events {
		if family := e.Of(); e.Type == history.Inject && (family.Away || family.Cuts && !e.OnlyClients()) {
			began[e.Fault] = e.Time
		}
		if from, found := began[e.Fault]; found && e.Type == history.Heal && e.Time-from >= enough {
			return len(run.Nodes()) > 1
		}
	}
	return false
}

// EveryNodeAnswers checks a claim of history.OnEveryNode. It returns the first violation of each node,
// and the number of answers that the promise required.
func EveryNodeAnswers(run *history.Run) (violations []anomaly.Violation, answers int) {
	if policy.Of(run.Manifest.Claim).Available() != history.OnEveryNode || !run.IsTrial() {
		return nil, 0
	}
	if runs, load := driverrun.AsRequests(run); run.Manifest.Drivers == history.DrivenAlone && load.Pinned && load.Spread {
		run = runs
	} else {
		run, _ = driverrun.Separate(run)
	}
	silences, answers := service.Silences(run, outageLimit(run), patience(run) > 0, func(node string) []service.Span { return exemptions(run, node) })
	for _, s := range silences {
		span := sentence.Span{From: s.First.Invoke, To: s.Last.Complete}
		faults := sentence.Faults(run, span, s.Last.Node)
		violations = append(violations, anomaly.Violation{Anomaly: anomaly.NoProgress, Time: span.To, Circumstances: faults, Sentence: fmt.Sprintf(
			"Every running node must answer, but %s answered none of %d %s from %s to %s%s; example error: %s.",
			s.Last.Node, s.Requests, s.Class, timespan.InSeconds(span.From), timespan.InSeconds(span.To), faults, sentence.OneLine(s.Last.Error))})
	}
	return violations, answers
}

// exemptions returns the periods in which the node need not answer, in the order of their beginnings.
func exemptions(run *history.Run, node string) (spans []service.Span) {
	active := map[int]int{} // from a fault's number to its index in spans
	for _, e := range run.Events {
		span := service.Span{From: e.Time - e.Took, To: e.Time}
		switch e.Type {
		case history.Heal:
			if i, found := active[e.Fault]; found {
				spans[i].To = e.Time
			}
		case history.Stall, history.Stop, history.Members:
			spans = append(spans, span)
		case history.Inject, history.Trouble, history.Crash:
			if !incident.Disables(e, node) {
				continue
			}
			if e.Type == history.Inject && !e.Of().Instant {
				active[e.Fault] = len(spans)
				span.To = history.Never
			}
			spans = append(spans, span)
		}
	}
	slices.SortStableFunc(spans, func(a, b service.Span) int { return cmp.Compare(a.From, b.From) })
	return spans
}
