package harness

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/leading"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// A cuedNemesis is an ordinary schedule that gives the cues of episodes, and can read its victims after its last fault.
type cuedNemesis interface {
	Nemesis
	ReadReplicas(context.Context, Stage, cue.Reading) (tried bool, err error)
}

// A cuedPlan takes the place of the trial's nemesis in one faults phase.
type cuedPlan struct {
	nemesis cuedNemesis
	length  time.Duration // of the phase before the reads, without the pacer's waits
	reading time.Duration // the limit of the reads, if an earlier run has decided that
}

// cuedSchedule returns nil unless the nemesis is an ordinary schedule, and the harness chooses all its timing or repeats a run
// in which it did.
func (t *trialPlan) cuedSchedule(deletes bool) *cuedPlan {
	reading := xslices.Find(t.Waits, func(w history.Wait) bool { return w.Fault == 0 }).Length
	ownLength := !t.automatic.duration || t.Operations > 0
	ownWaits := t.Waits != nil && reading == 0
	if t.faults.schedule == nil || ownLength || ownWaits {
		return nil
	}
	cued, ok := t.faults.schedule.WithCues(t.Nemesis, cue.Wanted{Replicas: t.wantsReplicasRead(), Deletes: deletes}).(cuedNemesis)
	if !ok {
		return nil
	}
	return &cuedPlan{nemesis: cued, length: t.Duration, reading: reading}
}

// cuedReplay returns nil unless the nemesis replays a run that read its replicas, and the faults phase lasts until those reads.
func (t *trialPlan) cuedReplay() *cuedPlan {
	const slack = 3 // The elections may take longer this time.
	if t.faults.replay == nil {
		return nil
	}
	again, begins, took := t.faults.replay.ReadingAgain()
	cued, ok := again.(cuedNemesis)
	if !ok || begins > t.Duration {
		return nil
	}
	return &cuedPlan{nemesis: cued, length: begins, reading: slack*took + t.limits().Failover()}
}

// wantsReplicasRead reports whether clients see only the leader's state, and further elections cannot break the claim of a
// correct system. They could lose the updates of one that allows that, and cause an outage if the chosen node never leads.
func (t *trialPlan) wantsReplicasRead() bool {
	claim := t.policy
	if t.isShared() || t.Target.NoFailover {
		return false
	}
	if t.limits().AllowsLoss() || claim.Needs(guarantee.LongFault|guarantee.Leaders) {
		return false
	}
	readsLatest := slices.ContainsFunc(claim.Levels(), func(level string) bool { return policy.Implies(level, history.StrongSnapshot) })
	return t.Target.LeaderOnly || readsLatest || !claim.Allows(anomaly.StaleRead)
}

// A replicaReading is the end of a faults phase, in which the victims of an ordinary schedule are read as leaders.
type replicaReading struct {
	*faultsPhase
	trial   *trialPlan
	sampler *probing.Sampler // nil if the target has no probe
}

// run heals the schedule's faults, reads the replicas if the system is fit for that, and returns the nemesis's error.
// The phase began at the given time.
func (r replicaReading) run(ctx context.Context, leaders *leading.Query, began time.Duration, heal func() error) (err error) {
	if err := heal(); err != nil {
		return err
	}
	allowed := r.allowedTime()
	if leaders != nil {
		lastQuery := max(leading.QuickTimeout, leaders.Slow) // which comes before a fault at the leader is healed
		var tried bool
		if tried, err = r.read(ctx, leaders, max(r.affordable(allowed)-lastQuery, 0)); tried {
			r.measured.Faults = r.course.Now() - began - r.pacer.Extension()
		}
	}
	if r.episodes.hasFollowed.Load() {
		r.measured.ReadingTime = allowed
	}
	return err
}

// allowedTime returns a fifth of the trial's length so far and of its recovery phase.
func (r replicaReading) allowedTime() time.Duration {
	if prescribed := r.episodes.cued.reading; prescribed > 0 {
		return prescribed
	}
	return ((r.course.Now() + r.trial.Recovery) / phases.TimePerReadingTime).Truncate(time.Millisecond)
}

// affordable limits the time to half of what the test can spare. The other half is for a system that is slow to recover.
func (r replicaReading) affordable(allowed time.Duration) time.Duration {
	return r.trial.limits().Spare(2*allowed, healReserve+r.trial.Recovery) / 2
}

func (r replicaReading) read(ctx context.Context, leaders *leading.Query, limit time.Duration) (tried bool, err error) {
	defer r.guard.Recover("the nemesis", &err)
	healed := r.course.Now()
	var polling sync.WaitGroup
	defer polling.Wait()
	defer r.episodes.wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// A deadline would reach the nodes with some requests, so an inspected replay would differ before its end.
	defer time.AfterFunc(r.inspection.UntilEnd(limit), cancel).Stop()

	stage := r.newStage(ctx, leaders)
	stage.Duration = limit
	stage.Record = func(event history.Event) {
		if cue.Of(event) != "" {
			r.episodes.follow(ctx, event, func(error) {})
		} else {
			r.pacer.RecordFault(ctx, event, &polling)
		}
	}
	return r.episodes.cued.nemesis.ReadReplicas(ctx, stage, cue.Reading{
		Failover: r.pacer.Current().FailoverUnderCut(),
		// A longer attempt would count as a fault under which the system did not fail over.
		Patience:  r.trial.limits().Failover() * 3 / 4,
		Recovered: func() bool { return r.hasRecovered(healed) },
	})
}

// hasRecovered reports whether the system serves, and no replica is known to lag. An election could cure either.
func (r replicaReading) hasRecovered(healed time.Duration) bool {
	waiter := r.pacer.Recovery
	if !waiter.Recovered() || waiter.Undecided(history.Event{}) {
		return false
	}
	samples := r.sampler.Samples()
	lags := func(node cluster.Node) bool {
		hasIndex := slices.ContainsFunc(samples, func(s history.Sample) bool { return s.Node == node && s.Applied > 0 })
		return hasIndex && !probing.Overtook(samples, node, healed)
	}
	return !slices.ContainsFunc(r.load.Members.Nodes(), lags)
}
