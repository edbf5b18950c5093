package verdicts

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A guarantee has the rule that says whether the store broke it.
type guarantee struct {
	text   string
	needs  feature
	broken func(truth) fact
	loss   lossPolicy
}

// A lossPolicy is what a claim says about lost commits.
type lossPolicy int

const (
	lossAllowed lossPolicy = iota
	lossBounded            // by the guarantee's own rule
	lossFails
)

var matrixGuarantees = []guarantee{
	{history.Linearizable, ordered, truth.notLinearizable, lossFails},
	{history.Sequential, registers, truth.notSequential, lossAllowed},
	{history.LinearizableWrites, registers, func(t truth) fact { return max(t.disturbed(), factOf(false, t.staleSwap)) }, lossAllowed},
	{history.MonotonicReads, sessions, func(t truth) fact { return max(t.wentBack, t.reordered()) }, lossAllowed},
	{history.ReadYourWrites, sessions, func(t truth) fact { return max(t.missedOwn, t.reordered()) }, lossAllowed},
	{history.MonotonicWrites, sessions | distinct, truth.writesReordered, lossAllowed},
	{history.WritesFollowReads, sessions | distinct, truth.writesReordered, lossAllowed},
	{"stale by at most 200ms", sessions, olderThan(200 * time.Millisecond), lossAllowed},
	{"stale by at most 1500ms", sessions, olderThan(1500 * time.Millisecond), lossAllowed},
	{"stale by at most 2 versions", sessions, behindByMoreThan(2), lossAllowed},
	{history.Converges, accounted | replicaReads, truth.notConverged, lossAllowed},
	{"converges within 2s", accounted | replicaReads, truth.notConverged, lossAllowed},
	{history.CounterBounds, counters, truth.notLinearizable, lossAllowed},
	{history.LastWriterWins, accounted, lostToOlder(50 * time.Millisecond), lossBounded},
	{"last writer wins within 1s", accounted, lostToOlder(time.Second), lossBounded},
	{history.AddWins, sets, func(t truth) fact { return max(t.lost.fact(), min(t.diverged.fact(), obscure)) }, lossBounded},
	{history.LinearizableWhenHealthy, 0, truth.wrongWhenHealthy, lossAllowed},
	{"loses at most 1s", accounted, lostBeyond(time.Second), lossBounded},
	// No defect causes so long an outage, and the claim is linearizability besides.
	{"unavailable for at most 10s", 0, truth.notLinearizable, lossFails},

	{history.ReadUncommitted, isolation, truth.notCommitted, lossFails},
	{history.ReadCommitted, isolation, truth.notCommitted, lossFails},
	{history.MonotonicAtomicView, isolation, func(t truth) fact { return max(t.notCommitted(), min(t.fractured, obscure)) }, lossFails},
	{history.ReadAtomic, isolation, truth.notAtomic, lossFails},
	{history.Causal, isolation, inSessions(truth.notAtomic), lossFails},
	{history.SnapshotIsolation, isolation, truth.notSnapshot, lossFails},
	{history.RepeatableRead, isolation, truth.notSnapshot, lossFails},
	{history.Serializable, isolation, truth.notSnapshot, lossFails},
	{history.StrongSessionSnapshot, isolation, inSessions(truth.notSnapshot), lossFails},
	{history.StrongSessionSerializable, isolation, inSessions(truth.notSnapshot), lossFails},
	{history.StrongSnapshot, isolation, truth.notLinearizable, lossFails},
	{history.StrictSerializable, isolation, truth.notLinearizable, lossFails},
}

// reordered is obscure if some replica did not apply a prefix of the updates.
func (t truth) reordered() fact { return max(t.disturbed(), min(t.diverged.fact(), obscure)) }

// writesReordered is never evident, because a stale replica explains the same reads.
func (t truth) writesReordered() fact { return max(t.reordered(), min(t.wentBack, obscure)) }

func (t truth) notSequential() fact {
	return max(t.missedOwn, t.wentBack, min(t.notLinearizable(), obscure))
}

func (t truth) notConverged() fact { return t.diverged.fact() }

func olderThan(bound time.Duration) func(truth) fact {
	return func(t truth) fact {
		return max(t.disturbed(), t.missed(func(now time.Duration, effects []*effect) bool { return now-effects[0].time > bound }))
	}
}

func behindByMoreThan(versions int) func(truth) fact {
	return func(t truth) fact {
		// A delete that found nothing may count as a version too.
		uncounted := factOf(len(t.store.idleDeletes) > 0 && len(t.incomplete) > 0, false)
		return max(t.disturbed(), uncounted, t.missed(func(_ time.Duration, effects []*effect) bool { return len(effects) > versions }))
	}
}

// lostToOlder finds updates that vanished, or lost to one that was older by more than the tolerance.
func lostToOlder(tolerance time.Duration) func(truth) fact {
	return func(t truth) fact {
		inexcusable := func(e *effect) bool {
			final := valuesOf(t.store.view(e.key, primary, never-1))
			deleted, ok := t.store.idleDeletes[e.key]
			if ok && len(final) == 0 && e.time-deleted <= tolerance {
				return false
			}
			return !slices.ContainsFunc(t.store.keys[e.key], func(winner *effect) bool {
				return winner.overwrites() && e.time-winner.time <= tolerance && slices.Equal(valuesOf([]*effect{winner}), final)
			})
		}
		return max(t.reordered(), factOf(false, slices.ContainsFunc(t.lost.exposed, inexcusable)))
	}
}

// lostBeyond finds lost updates that were not acknowledged near the fault's start or end.
func lostBeyond(bound time.Duration) func(truth) fact {
	return func(t truth) fact {
		near := func(u *update) bool { return min((u.time-t.faultStart).Abs(), (u.time-t.faultEnd).Abs()) <= bound }
		found := t.lost.where(func(e *effect) bool { return !near(e.update) }).fact()
		least, _ := t.bounds(t.lost)
		if t.workload.showsSums() && least <= len(filter(t.store.updates, near)) {
			return min(found, obscure) // The sums may also fit a loss of only the updates near the fault.
		}
		// A duplicated element looks like a lost dequeue.
		_, redelivered := t.violations[anomaly.DequeuedTwice]
		return max(found, factOf(redelivered && len(t.lost.all) == 0, false))
	}
}

func (t truth) wrongWhenHealthy() fact {
	found := t.missed(func(now time.Duration, _ []*effect) bool { return now < t.faultStart })
	for _, when := range t.violations {
		found = max(found, factOf(false, when < t.faultStart))
	}
	for _, u := range t.store.updates {
		if u.time >= t.faultStart && u.time <= t.faultEnd {
			continue
		}
		for _, e := range u.effects {
			damaged := e.twice || !e.visible(n3, u.time) || e.until[primary] < t.faultStart
			found = max(found, factOf(damaged, false))
		}
	}
	return found
}

func (t truth) notCommitted() fact {
	if t.workload.showsSums() {
		return min(t.notLinearizable(), obscure) // The weak levels allow wrong totals.
	}
	return max(t.reordered(), t.violated())
}

func (t truth) notAtomic() fact {
	if t.workload.showsSums() {
		return t.notCommitted()
	}
	return max(t.notCommitted(), t.fractured)
}

func (t truth) notSnapshot() fact {
	halfLate := t.store.defect.needs&severalKeys != 0
	return max(t.reordered(), t.violated(), t.fractured, factOf(halfLate, false))
}

func inSessions(level func(truth) fact) func(truth) fact {
	return func(t truth) fact {
		if t.workload.showsSums() {
			return max(level(t), min(t.notSequential(), obscure))
		}
		return max(level(t), t.notSequential())
	}
}
