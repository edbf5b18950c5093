package harness

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/pacing"
)

// This file connects a run to package pacing, which makes the decisions.

// minLeaderPoll is the shortest pause between two queries for a new leader.
const minLeaderPoll = 50 * time.Millisecond

// warmUp runs the quiet phase and then fixes the timeout and the rate. It returns an error if no
// answer arrives, because faults would then show nothing.
func (r *run) warmUp(ctx context.Context) error {
	r.load.wait(ctx, r.Quiet, r.Operations)
	counts, calibration := &r.load.counts, r.load.calibration
	planned := r.recorder.Now()
	state := func(now time.Duration) pacing.WarmUp {
		return pacing.WarmUp{Now: now, Planned: planned, Completed: counts.all(), Answered: counts.answered.Load(), Busy: r.load.busy()}
	}
	if w := state(planned); w.Silent() && ctx.Err() == nil {
		r.tell("none of the first %d operations got an answer, for example %s; extending the warm-up …", w.Completed, counts.example.Load())
	}
	for now := planned; ctx.Err() == nil && calibration.Extends(state(now)); now = r.recorder.Now() {
		if !r.load.wait(ctx, 10*time.Millisecond, r.Operations) && counts.answered.Load() > 0 || r.load.finished() {
			break
		}
		r.Quiet = max(r.Quiet, r.recorder.Now().Round(time.Millisecond))
	}
	if state(r.recorder.Now()).Silent() && ctx.Err() == nil {
		return fmt.Errorf("none of the %d operations in the warm-up got an answer: %d failed and %d have an unknown outcome, for example %s; check the client, the target's Ready and Prepare, and the timeout of %v",
			counts.all(), counts.failed.Load(), counts.unknown.Load(), counts.example.Load(), calibration.Timeout())
	}
	if only := r.onlyServer(); only != "" {
		r.tell("only %s answers requests; if only the leader serves, set leader-only: true (Target.LeaderOnly)", only)
	}
	calibration.Finish(r.Concurrency)
	timeout, rate := calibration.Timeout(), calibration.Rate()
	if timeout != r.Timeout || rate != r.Rate {
		r.tell("the system responds slowly; using a timeout of %v and a rate of %g operations/s", timeout, rate)
	}
	r.Timeout, r.Rate = timeout, rate
	return nil
}

// startPacing creates the pacer at the beginning of the faults phase.
func (r *run) startPacing(began time.Duration) {
	pacer := pacing.New(pacing.Config{
		Began: began, Extends: r.automatic.duration, Allowance: r.Duration - DefaultDuration,
		Limit: r.failoverTimeout(), LimitText: r.describeTimeout("Failover", r.failoverTimeout()),
		Timeout: r.Timeout, Waits: r.Waits, Kinds: r.kinds(),
		HasLeader: r.leaders != nil, NoFailover: r.Target.NoFailover,
		Cuts: slices.Contains(r.needs(), cluster.CutFault), Observe: !r.manifest.Virtual,
	})
	if r.leaders != nil {
		pacer.Leaders(0, 0, r.leaders.healthy)
		r.leaders.answered = func(took time.Duration, claims []pacing.Leadership) {
			now := r.recorder.Now()
			r.recordAll(pacer.Leaders(now-took, now, claims))
		}
	}
	r.pacer.Store(pacer)
}

// observe passes a completed operation to the calibration and the pacer.
func (r *run) observe(o *history.Operation) {
	r.load.calibration.Observe(o)
	if pacer := r.pacer.Load(); pacer != nil {
		r.recordAll(pacer.Completed(o))
	}
}

// recordStall passes a stall to the pacer, and records it unless there have been too many.
func (r *run) recordStall(count int, took time.Duration) {
	if pacer := r.pacer.Load(); pacer != nil {
		pacer.Stalled(r.recorder.Now())
	}
	if count <= maxStalls {
		r.recorder.Event(history.Event{Type: history.Stall, Took: took})
	}
}

func (r *run) recordAll(events []history.Event) {
	for _, event := range events {
		r.recorder.Event(event)
	}
}

// pace implements Stage.Pace.
func (r *run) pace(ctx context.Context, next history.Event) time.Duration {
	pacer := r.pacer.Load()
	before := pacer.Postponed(r.recorder.Now())
	defer r.load.throttle(1)
	defer r.load.calibration.Relax(0)
	if _, adapted := pacer.Waits(); adapted && r.leaders != nil && next.Type == history.Heal && pacer.AwaitsLeader(next.Fault) {
		r.leaders.prefetch(ctx) // the nemesis asks too, but then it is too late to hold the fault
	}
	for {
		recovered := next.Type == history.Inject && !r.recovery(r.load.situation.lastHealed()).waits
		decision := pacer.Decide(r.recorder.Now(), next, recovered)
		r.recordAll(decision.Events)
		r.load.throttle(decision.Load)
		r.load.calibration.Relax(decision.Unserved)
		if decision.Notice != "" {
			r.tell("%s", decision.Notice)
		}
		if decision.Sleep == 0 {
			break
		}
		if !sleep(ctx, decision.Sleep) {
			r.recordAll(pacer.Abandon(r.recorder.Now(), next))
			break
		}
	}
	if _, adapted := pacer.Waits(); adapted && r.leaders != nil && next.Type == history.Inject && pacing.Disrupts(next) {
		r.leaders.poll(ctx) // so that the pacer knows whether the fault hits a leader
	}
	return pacer.Postponed(r.recorder.Now()) - before
}

// recordFault implements Stage.Record. Goroutines that look for a new leader are added to polling.
func (r *run) recordFault(ctx context.Context, event history.Event, polling *sync.WaitGroup) {
	pacer := r.pacer.Load()
	if event.Type == history.Heal {
		event.Leader = pacer.Healed(r.recorder.Now(), event)
	}
	r.note(event)
	if event.Type == history.Inject && pacer.Injected(r.recorder.Now(), event, len(r.cluster.Nodes())) && r.leaders != nil {
		polling.Go(func() { pollLeaders(ctx, r.leaders, func() bool { return pacer.AwaitsLeader(event.Fault) }) })
	}
}

// pollLeaders queries the leaders while that is wanted. The pause grows with the time spent and with
// the cost of a query.
func pollLeaders(ctx context.Context, leaders *leaderQuery, wanted func() bool) {
	began := time.Now()
	for pause := minLeaderPoll; sleep(ctx, pause) && wanted(); {
		asked := time.Now()
		leaders.poll(ctx)
		pause = max(minLeaderPoll, time.Since(asked), time.Since(began)/20)
	}
}

// extension returns by how much the faults phase has grown. An explicit Duration does not grow.
func (r *run) extension() time.Duration {
	if pacer := r.pacer.Load(); pacer != nil && r.automatic.duration {
		return pacer.Postponed(r.recorder.Now())
	}
	return 0
}

// sleep reports whether it slept for d before ctx ended.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// Timing is what the harness chose for a run where the [Trial] left it open. A trial that sets these
// values has the same settings and the same fault schedule. Zero fields were not chosen.
type Timing struct {
	Timeout time.Duration
	Rate    float64
	// Quiet is set if the warm-up was extended.
	Quiet time.Duration
	// Paced reports whether the schedule was paced by the system, and Waits is the result.
	Paced bool
	Waits []history.Wait
}

// timing returns what has been chosen so far. The nemesis must not be playing.
func (r *run) timing() Timing {
	var timing Timing
	if r.automatic.timeout {
		timing.Timeout = r.Timeout
	}
	if r.automatic.rate {
		timing.Rate = r.Rate
	}
	if r.Quiet != r.plannedQuiet {
		timing.Quiet = r.Quiet
	}
	if pacer := r.pacer.Load(); pacer != nil {
		if waits, adapted := pacer.Waits(); adapted {
			timing.Paced, timing.Waits = true, waits
		}
	}
	return timing
}
