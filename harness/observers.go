package harness

import (
	"math/rand/v2"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/observer"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

const (
	// clientsPerNode is the default number of the workload's own clients at each serving node.
	clientsPerNode = 4
	// ownReadsKept is one in how many of its reads a workload keeps if the observers' reads replace them.
	ownReadsKept = 4
	// heartbeatReaders is the fewest workers that read the heartbeats at the end.
	heartbeatReaders = 5
)

// heartbeat returns the observations of the workload, or nil if the trial has none.
func (t *trialPlan) heartbeat() *capability.Heartbeat {
	if t.args.Aging.Ages || t.idlesDuringSteps() {
		return nil
	}
	return capability.HeartbeatOf(t.Workload)
}

func (t *trialPlan) defaultConcurrency() int {
	if t.idlesDuringSteps() {
		return len(t.layout.serving)
	}
	if t.heartbeat() == nil {
		return clientsPerNode * len(t.layout.serving)
	}
	return (clientsPerNode + observer.PerNode) * len(t.layout.serving)
}

// observerCount returns how many of the workers, the last ones, are observers.
func (t *trialPlan) observerCount() int {
	if t.heartbeat() == nil {
		return 0
	}
	return observer.Among(t.Concurrency/len(t.layout.serving)) * len(t.layout.serving)
}

// newObservers returns the trial's observers besides the idle ones, or nil if it has none.
func (t *trialPlan) newObservers(l *clientload.Load, unread *settle.Unread, idle int) *observer.Observers {
	count, slots := t.observerCount()-idle, len(t.layout.serving)
	if count == 0 {
		return nil
	}
	leavesKeysUnread := t.leavesKeysUnread()
	return observer.New(observer.Config{
		Plan: t.heartbeat(), Workers: t.Concurrency, Slots: slots, PerSlot: count / slots, LeaderOnly: t.Target.LeaderOnly,
		Interval: l.ObservationInterval, Failing: l.FailingKey,
		Unread: func(key string) bool { return leavesKeysUnread && unread.Has(key) },
	})
}

// observing returns the generator of an observer. It waits by itself, so that it chooses each operation when that is due.
func observing(o *observer.Observer, node func() string) Generator {
	return GeneratorFunc(func(turn *Turn) (history.Operation, bool) {
		for {
			next, again := o.Next(node(), turn.Now, turn.Previous)
			if again == 0 {
				return next, true
			}
			if !turn.reach(again) {
				return history.Operation{}, false
			}
		}
	})
}

// withFewerReads leaves out most of a generator's reads.
func withFewerReads(r *rand.Rand, generator Generator) Generator {
	return except(func(o history.Operation) bool { return o.Kind == history.ReadAll && r.IntN(ownReadsKept) != 0 }, generator)
}

// rateBeside returns the part of a rate that the observers, which may be nil, leave to the workload.
func rateBeside(observers *observer.Observers, rate float64, now time.Duration) float64 {
	if observers == nil || rate <= 0 {
		return rate
	}
	return max(rate-observers.Rate(now), rate/2)
}

// leavesKeysUnread reports whether the claim lets replicas lag, and expects them to catch up.
func (t *trialPlan) leavesKeysUnread() bool {
	claim := t.policy
	_, replayed := t.Workload.(again)
	catchesUp := claim.Needs(guarantee.UnreadKeys) || claim.Forbids(anomaly.LostCommit)
	return catchesUp && !replayed && !t.idlesDuringSteps() && t.Nodes > 1 && workloadtable.Of(t.Workload.Name()).HasRegisters() && claim.Allows(anomaly.StaleRead)
}
