// Package measure derives the figures of a comparison from one run: who could read and write during each fault, what
// was lost, how stale reads were, and which guarantees held. docs/reference/comparisons.md describes the methods.
package measure

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/cases"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

// A Span is a part of a run.
type Span struct{ From, To time.Duration }

// Length returns the span's duration.
func (s Span) Length() time.Duration { return s.To - s.From }

func (s Span) contains(t time.Duration) bool { return s.From <= t && t < s.To }

// Figures are the measurements of one run. They do not refer to its history.
type Figures struct {
	Faults []Fault
	// Phase describes the whole faults phase as if it were one fault without sides.
	Phase Fault
	// Calm is the curve of the warm-up, and Faulty that of the faults phase.
	Calm, Faulty StaleCurve
	// Unclassified means that the workload does not say of some operations whether they read or write.
	Unclassified bool
}

// A Side is a group of nodes, and what their clients could do.
type Side struct {
	Nodes []string
	// During covers the fault, and Around also some time before and after it. The index is a serving.Class.
	During, Around [len(serving.Classes)]Service
}

// Run measures a run whose history is not packed.
func Run(run *history.Run, result checker.Result) Figures {
	phase := faultsPhase(run)
	requests := newRequests(run)
	data := newData(run, result)
	figures := Figures{Faults: faultsOf(run, phase), Phase: Fault{Span: phase, Anywhere: Side{Nodes: run.Nodes()}}}
	requests.measure(&figures.Phase.Anywhere, phase, phase)
	for i := range figures.Faults {
		f := &figures.Faults[i]
		for _, side := range []*Side{&f.Majority, &f.Minority, &f.Anywhere} {
			requests.measure(side, f.Span, f.Context)
		}
		if f.Role == cases.Mixed {
			continue
		}
		for _, class := range serving.Classes {
			for _, side := range []Side{f.Majority, f.Minority} {
				f.Anywhere.During[class].include(side.During[class])
				figures.Phase.Anywhere.During[class].include(side.During[class])
			}
		}
		if !run.Manifest.LeaderOnly {
			f.Stopped = append(requests.stopped(f.Majority, f.Span), requests.stopped(f.Minority, f.Span)...)
		}
		if i > 0 {
			f.Undecided = requests.unrecovered(run, Span{figures.Faults[i-1].healed, f.From - f.Event.Took})
		}
		f.Undecided = cmp.Or(f.Undecided, f.crossed(run, data), f.missingFailover(run, requests))
	}
	figures.Phase.Loss = data.attributeLosses(figures.Faults, result)
	next := loadEnd(run)
	for i := len(figures.Faults) - 1; i >= 0; i-- {
		f := &figures.Faults[i]
		f.Recovery = requests.recovery(run, f, Span{f.To, next})
		next = f.From
	}
	figures.Calm = data.staleCurve(Span{0, phase.From})
	figures.Faulty = data.staleCurve(phase)
	hasModelReads := slices.ContainsFunc(run.History.Operations, func(o history.Operation) bool { return o.Kind == serving.ModelRead })
	figures.Unclassified = !hasModelReads && slices.ContainsFunc(run.History.Operations, func(o history.Operation) bool {
		return run.Manifest.Kinds.Of(o.Kind) == history.Meaning{}
	})
	return figures
}

// faultsPhase returns the whole history if the run has no phases.
func faultsPhase(run *history.Run) Span {
	from := run.PhaseBegins(history.Faults)
	if from == history.Never {
		from = 0
	}
	return Span{from, max(from, min(run.PhaseBegins(history.Recovery), loadEnd(run)))}
}

// loadEnd returns when the ordinary load ended. The healthy phase and the final reads come later.
func loadEnd(run *history.Run) time.Duration {
	_, _, _, end := run.History.Span()
	return min(end, run.PhaseBegins(history.Healthy), run.PhaseBegins(history.Settling), run.PhaseBegins(history.Final))
}
