package harness

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/leading"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// A faultPacer passes events to package pacing, which makes the decisions, and acts on them.
type faultPacer struct {
	trial           *trialPlan
	load            *clientload.Load
	measured        *measurements
	recoveryTimeout func() time.Duration // nil if the user has limited the waits
	leaders         *leaderQuery         // nil if the system has no leader
	rivals          leading.Rivals
	recovery        *recovery.Waiter
	current         atomic.Pointer[pacing.Pacer] // nil before the faults phase
}

// minLeaderPoll is the shortest pause between two queries for a new leader.
const minLeaderPoll = 50 * time.Millisecond

// overlapMargin lets the queries of both leaders prove an overlap that is longer than the bound.
const overlapMargin = 1500 * time.Millisecond

// start creates the pacer at the beginning of the faults phase.
func (p *faultPacer) start(began time.Duration, leaders *leaderQuery, s source) {
	p.leaders = leaders
	extends, allowance := p.trial.automatic.duration, p.trial.Duration-DefaultDuration
	if !s.quick {
		extends, allowance = false, 0
	}
	var bound, overlap time.Duration
	if p.trial.policy.Needs(guarantee.Leaders) {
		overlap = p.trial.limits().Outlasted(guarantee.Leaders) + overlapMargin
	}
	if p.trial.policy.Available() == "" { // Otherwise, outages count during faults too.
		bound = p.trial.limits().Outlasted(guarantee.LongFault)
	}
	pacer := pacing.New(pacing.Config{
		Began: began, Ledger: p.recovery.Ledger, Extends: extends, Allowance: allowance, Undecided: p.recovery.Undecided, Bound: bound,
		Overlap: overlap, Led: s.led,
		Outlast: p.trial.longAbsence(), MustSurvive: p.mustSurvive, Aftereffects: p.recovery.Aftereffects,
		Limit: p.trial.failoverTimeout(), LimitText: p.trial.describeTimeout("Failover", p.trial.failoverTimeout()),
		Recovery: p.recoveryTimeout, Timeout: p.measured.timeout, Waits: p.trial.Waits, Kinds: s.kinds(),
		Stateless: p.trial.frontNodes(), HasLeader: p.leaders != nil, NoFailover: p.trial.Target.NoFailover,
		Cuts: slices.Contains(p.trial.needs(), cluster.CutFault), Observe: !p.trial.isVirtual(),
	})
	if p.leaders != nil {
		pacer.Leaders(0, 0, p.leaders.healthy)
		p.rivals.Together = p.trial.layout.Together
		p.rivals.Recorder = p.load.Recorder
		p.rivals.ComparesTerms = p.trial.Target.Leaderships != nil && len(p.leaders.healthy) > 0 && !p.rivals.Has(p.leaders.healthy)
		p.leaders.answered = func(took time.Duration, claims []pacing.Leadership) []pacing.Leadership {
			now := p.load.Recorder.Now()
			p.rivals.Note(claims)
			p.recordAll(pacer.Leaders(now-took, now, claims))
			return pacer.WithoutDeposed(claims)
		}
	}
	p.current.Store(pacer)
}

// tolerated returns the faults under which the system must serve, or "".
func (t *trialPlan) tolerated() history.Availability { return t.policy.Tolerated(!t.Target.NoFailover) }

// mustSurvive reports whether a fault leaves the nodes that the system needs.
func (p *faultPacer) mustSurvive(fault history.Event) bool {
	return calm.LeavesMajority(p.trial.layout.Topology, p.load.Members.Nodes(), fault, p.trial.tolerated())
}

// longAbsence returns how long an absence must last to test the claimed bound on outages, or 0 if none has to.
// Under a claim of availability, the schedule opens with such absences instead.
func (t *trialPlan) longAbsence() time.Duration {
	const longestBound = time.Minute
	bound := t.policy.Bound(guarantee.LongFault)
	if bound == 0 || bound > longestBound || t.policy.Available() != "" {
		return 0
	}
	length := bound + max(bound/10, time.Second)
	if !t.affordsFaults(t.Duration + length) {
		return 0
	}
	return length
}

// inform passes a completed operation to the pacer.
func (p *faultPacer) inform(o *history.Operation) {
	if pacer := p.current.Load(); pacer != nil {
		p.recordAll(pacer.Completed(o))
	}
}

// recordStall passes a stall to the pacer, and records it unless there have been too many.
func (p *faultPacer) recordStall(count int, took time.Duration) {
	if pacer := p.current.Load(); pacer != nil {
		pacer.Stalled(p.load.Recorder.Now())
	}
	if count <= maxStalls {
		p.load.Recorder.Event(history.Event{Type: history.Stall, Took: took})
	}
}

func (p *faultPacer) recordAll(events []history.Event) {
	for _, event := range events {
		p.load.Recorder.Event(event)
		p.load.Focus.Note(p.load.Recorder.Latest(), event)
	}
}

// pace implements Stage.Pace.
func (p *faultPacer) pace(ctx context.Context, next history.Event) time.Duration {
	pacer := p.current.Load()
	before := pacer.Postponed(p.load.Recorder.Now())
	defer p.load.Throttle(1)
	defer p.load.Calibration.BackOff(0)
	if _, adapted := pacer.Waits(); adapted && p.leaders != nil && next.Type == history.Heal && pacer.AwaitsLeader(next.Fault) {
		p.leaders.prefetch(ctx) // the nemesis asks too, but then it is too late to hold the fault
	}
	for {
		recovered := next.Type == history.Inject && p.recovery.Recovered()
		decision := pacer.Decide(p.load.Recorder.Now(), next, recovered)
		p.recordAll(decision.Events)
		p.load.Throttle(decision.Load)
		p.load.Focus.Expect(decision.Step)
		p.load.Calibration.BackOff(decision.Stalled)
		p.load.Calibration.Relax(decision.Unserved) // also while some nodes serve
		if decision.Notice != "" {
			p.trial.tell("%s", decision.Notice)
		}
		if decision.Sleep == 0 {
			break
		}
		if !concurrently.Sleep(ctx, decision.Sleep) {
			p.recordAll(pacer.Abandon(p.load.Recorder.Now(), next))
			break
		}
	}
	if _, adapted := pacer.Waits(); adapted && p.leaders != nil && next.Type == history.Inject && pacing.Disrupts(next) {
		p.leaders.poll(ctx) // so that the pacer knows whether the fault hits a leader
	}
	return pacer.Postponed(p.load.Recorder.Now()) - before
}

// recordFault implements Stage.Record. Goroutines that look for a new leader are added to polling.
func (p *faultPacer) recordFault(ctx context.Context, event history.Event, polling *sync.WaitGroup) {
	pacer := p.current.Load()
	if event.Type == history.Heal {
		event.Leader = pacer.Healed(p.load.Recorder.Now(), event)
	}
	p.load.Note(event)
	if event.Type == history.Inject && pacer.Injected(p.load.Recorder.Now(), event, p.peers(event)) && p.leaders != nil {
		wanted := func() bool { return pacer.AwaitsLeader(event.Fault) || p.rivals.InDoubt() }
		polling.Go(func() { pollLeaders(ctx, p.leaders, wanted) })
	}
}

// peers returns the number of nodes that could take over from the fault's victims, including those.
func (p *faultPacer) peers(fault history.Event) int {
	members := p.load.Members.Nodes()
	if len(fault.Nodes) == 0 {
		return len(members)
	}
	return len(p.trial.layout.GroupOf(fault.Nodes[0], members).Nodes)
}

// pollLeaders queries the leaders while that is wanted. The pause grows with the time spent and with
// the cost of a query.
func pollLeaders(ctx context.Context, leaders *leaderQuery, wanted func() bool) {
	began := time.Now()
	for pause := minLeaderPoll; concurrently.Sleep(ctx, pause) && wanted(); {
		asked := time.Now()
		leaders.poll(ctx)
		pause = max(minLeaderPoll, time.Since(asked), time.Since(began)/20)
	}
}

// extension returns by how much the faults phase has grown. An explicit Duration does not grow.
func (p *faultPacer) extension() time.Duration {
	if pacer := p.current.Load(); pacer != nil && p.trial.automatic.duration {
		return pacer.Postponed(p.load.Recorder.Now())
	}
	return 0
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
func (p *faultPacer) timing() Timing {
	var timing Timing
	if p.trial.automatic.timeout {
		timing.Timeout = p.measured.timeout
	}
	if p.trial.automatic.rate {
		timing.Rate = p.measured.rate
	}
	if p.measured.quiet != p.trial.Quiet {
		timing.Quiet = p.measured.quiet
	}
	if pacer := p.current.Load(); pacer != nil {
		if waits, adapted := pacer.Waits(); adapted {
			timing.Paced, timing.Waits = true, waits
			if p.measured.readingTime > 0 {
				timing.Waits = append(waits, history.Wait{Length: p.measured.readingTime})
			}
		}
	}
	return timing
}
