// Package measure derives the figures of a comparison from one run: who could read and write during each fault, what
// was lost, how stale reads were, and which guarantees held. docs/reference/comparisons.md describes the methods.
package measure

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/failover"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
)

// A Span is a part of a run.
type Span = service.Span

// Figures are the measurements of one run. They do not refer to its history.
type Figures struct {
	Faults []Fault
	// Phase describes the whole faults phase as if it were one fault without sides.
	Phase Fault
	// Calm is the curve of the warm-up, and Faulty that of the faults phase.
	Calm, Faulty StaleCurve
	// Lags are those of the whole run.
	Lags service.Lags
	// Overloaded is about how much time of outages the timelines leave out, because overload explains it.
	Overloaded time.Duration
	// Unclassified means that the workload does not say of some operations whether they read or write.
	Unclassified bool
}

// A Side is a group of nodes, and what their clients could do.
type Side struct {
	Nodes []string
	// During covers the fault, and Around also some time before and after it. The index is a opclass.Class.
	During, Around [len(opclass.Classes)]service.Timeline
}

// Run measures a run whose history is not packed. Earlier has the standstills of the trial that measured the system.
func Run(run *history.Run, result checker.Result, earlier ...failover.Standstill) Figures {
	phase := faultsPhase(run)
	record, lags := service.Of(run), service.LagsOf(run)
	data := newData(run, result)
	standstills := slices.Concat(failover.Standstills(run), earlier)
	figures := Figures{Lags: lags, Faults: faultsOf(run, phase), Phase: Fault{Span: phase, Anywhere: Side{Nodes: run.Nodes()}}}
	figures.Phase.Anywhere.measure(record, phase, phase)
	for i := range figures.Faults {
		f := &figures.Faults[i]
		for _, side := range []*Side{&f.Majority, &f.Minority, &f.Anywhere} {
			side.measure(record, f.Span, f.Context)
		}
		if f.Role == cases.Mixed {
			continue
		}
		if !run.Manifest.LeaderOnly {
			f.Stopped = append(f.Majority.stopped(record, f), f.Minority.stopped(record, f)...)
		}
		if i > 0 {
			f.Undecided = unrecovered(run, record, Span{From: figures.Faults[i-1].healed, To: f.From - f.Event.Took})
		}
		f.Undecided = cmp.Or(f.Undecided, f.crossed(run, data), f.missingFailover(run, record))
		f.decideWithout(standstills)
	}
	figures.leaveOutOverload(record.Overload())
	figures.Phase.Loss = data.attributeLosses(figures.Faults, result)
	ctx, cancel := context.WithTimeout(context.Background(), witnessTime)
	defer cancel()
	figures.Phase.Loss.Witness = data.witnessOf(ctx, figures.Phase.Loss, *run, result)
	for i, f := range figures.Faults {
		figures.Faults[i].Loss.Witness = data.witnessOf(ctx, f.Loss, *run, result)
	}
	next := history.Never
	for i := len(figures.Faults) - 1; i >= 0; i-- {
		f := &figures.Faults[i]
		f.Recovery = f.recovery(record, lags, next)
		next = f.From
	}
	figures.Calm = data.staleCurve(Span{From: 0, To: phase.From})
	figures.Faulty = data.staleCurve(phase)
	hasModelReads := slices.ContainsFunc(run.History.Operations, func(o history.Operation) bool { return o.Kind == opclass.ModelRead })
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
	return Span{From: from, To: max(from, min(run.PhaseBegins(history.Recovery), service.LoadEnd(run)))}
}
