package harness

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/observer"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

// workers connects a workload's generators to the load.
type workers struct {
	trial     *trialPlan
	clients   *clients
	load      *clientload.Load
	workload  Workload            // that makes the operations
	all       []Worker            // without the observers
	observers *observer.Observers // nil if there are none
	leases    *phases.Leases      // nil if the trial awaits no expiry
	phased    phaseGates
	unread    settle.Unread
	ended     time.Duration // when the load stopped
	turns     atomic.Int64  // see Turn.Count

	adaptRate func() // called before each operation is planned
}

// phaseGates holds the barriers of each plan that was made by Phases.
type phaseGates [][]*barrier

// plan gives each worker its generator, at the trial's rate.
func (w *workers) plan(g *guard.Guard) (err error) {
	defer g.Recover("the workload's Generators", &err)
	t, l := w.trial, w.load
	w.workload = t.Workload
	if s := t.faults.scenario; s != nil {
		w.workload = s.Load(t.Workload, t.ownWrites.when)
	}
	deletes, canDelete := w.clients.deletion()
	w.observers = t.newObservers(l, &w.unread, w.clients.idleObservers)
	for i := range t.Concurrency - t.observerCount() {
		w.all = append(w.all, Worker{
			Index: i, Of: t.Concurrency, Node: l.Node(i), Rand: rand.New(t.args.Inspection.Source(rand.NewPCG(t.Seed, uint64(i)+1))),
			Deletes: deletes, CanDelete: canDelete, Claim: &t.Target.Claim, phased: &w.phased,
			CanSwap: !slices.Contains(w.clients.lacks, history.CompareAndSet), CanCreate: slices.Contains(w.clients.optional, history.CreateIfAbsent),
		})
	}
	rate := func() float64 {
		w.adaptRate()
		return rateBeside(w.observers, l.OfferedRate(), l.Recorder.Latest()) / float64(len(w.all))
	}
	for i, generator := range Plan(w.workload.Generators).generators(slices.Clone(w.all)) {
		generator = w.counted(generator, 1)
		if t.Target.NoCASOfMissingKeys {
			generator = except(func(o history.Operation) bool { return marks.IsProbe(&o) }, generator)
		}
		if t.leavesKeysUnread() {
			generator = except(w.unread.Skips, generator)
		}
		if w.observers != nil && w.observers.Plan.CostlyReads && !w.all[i].removes() {
			generator = withFewerReads(w.all[i].Rand, generator)
		}
		if plan := t.heartbeat(); w.observers == nil && plan != nil && plan.Registers {
			generator = w.followingKeys(i, generator)
		}
		generator = followingLeases(w.leases, generator)
		generator = markDeferrable(without(w.clients.lacks, generator))
		l.Generators = append(l.Generators, forLoad(throttled(l, variableRate(w.all[i].Rand, rate, generator))))
	}
	for range w.clients.idleObservers {
		l.Generators = append(l.Generators, forLoad(Each(nil)))
	}
	for i := len(l.Generators); i < t.Concurrency; i++ {
		l.Generators = append(l.Generators, forLoad(observing(w.observers.Observer(i), func() string { return l.Members.Home(i) })))
	}
	if w.observers != nil {
		l.Observe = w.observers.Completed
	}
	return nil
}

// Final returns the generator of a worker's final operations.
func (w *workers) Final(index int) clientload.Generator {
	worker := w.all[index]
	worker.Of = len(w.all)
	worker.Node, worker.LoadEnd, worker.Stride = w.load.Node(index), w.ended, 1
	for home := w.load.Members.Home; worker.Stride < worker.Of && home((index+worker.Of-worker.Stride)%worker.Of) != home(index); {
		worker.Stride++
	}
	generator := w.counted(w.workload.Final(worker), 0)
	if w.observers != nil && index < max(heartbeatReaders, w.observers.Slots) {
		generator = Then(generator, Each(w.observers.FinalReads(worker.Node)))
	}
	return forLoad(without(w.clients.lacks, generator))
}

// SetLoadEnd sets the LoadEnd of the workers' final operations.
func (w *workers) SetLoadEnd(at time.Duration) { w.ended = at }

// Unread returns the keys that the load has left unread.
func (w *workers) Unread() *settle.Unread { return &w.unread }

// counted sets the Count of the generator's turns, and adds step to it for each.
func (w *workers) counted(generator Generator, step int64) Generator {
	return GeneratorFunc(func(turn *Turn) (history.Operation, bool) {
		turn.Count = int(w.turns.Add(step) - step)
		return generator.Next(turn)
	})
}

// RecordUnbegun records which of the workload's own phases the load did not reach.
func (w *workers) RecordUnbegun() {
	for _, gates := range w.phased {
		current := 1 + slices.IndexFunc(gates, func(b *barrier) bool { return b.missing.Load() > 0 }) // 0 if all have ended
		if 0 < current && current < len(gates) {
			w.load.Recorder.Event(history.Event{Type: history.Unbegun, Reason: fmt.Sprintf("phase %d of %d", current+1, len(gates))})
		}
	}
}

func forLoad(generator Generator) clientload.Generator {
	return func(round *clientload.Round, now time.Duration, previous *history.Operation) (clientload.Step, bool) {
		turn := Turn{Now: now, Previous: previous, round: round}
		operation, ok := generator.Next(&turn)
		return clientload.Step{Operation: operation, Wait: turn.At - turn.Now, Elsewhere: turn.Elsewhere, Deferrable: turn.deferrable}, ok
	}
}

// markDeferrable marks the operations whose time the generator leaves to the rate, unlike the release of a lock.
func markDeferrable(generator Generator) Generator {
	return GeneratorFunc(func(turn *Turn) (history.Operation, bool) {
		byRate := turn.At
		operation, ok := generator.Next(turn)
		turn.deferrable = turn.At == byRate
		return operation, ok
	})
}

// throttled makes a worker sit out some of its turns while the load is throttled. It does not draw
// longer pauses instead, because the worker must resume at once when the throttle is lifted.
func throttled(l *clientload.Load, generator Generator) Generator {
	credit := 0.0
	return GeneratorFunc(func(turn *Turn) (history.Operation, bool) {
		for {
			if credit += l.Share(); credit >= 1 {
				credit--
				return generator.Next(turn)
			}
			if !turn.reach(turn.Now + l.Interval()) {
				return history.Operation{}, false
			}
		}
	})
}

// removes reports whether the worker may remove elements, which it must have read before.
func (w Worker) removes() bool {
	return w.Deletes > 0 || w.CanDelete && policy.Of(*w.Claim).Needs(guarantee.Removes)
}
