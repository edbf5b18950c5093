// Package pacer connects a trial to package pacing, which decides when the schedule of faults waits.
package pacer

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/leading"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/recovery"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// A Pacer passes events to package pacing, which makes the decisions, and acts on them.
type Pacer struct {
	// Extends means that the waits lengthen the faults phase, because nobody has chosen its length. The claim has added the
	// Allowance to that already. Affords reports whether the test has time for more.
	Extends   bool
	Allowance time.Duration
	Affords   func(more time.Duration) bool
	Waits     []history.Wait // of an earlier run, or nil

	Topology     topology.Topology
	Stateless    []cluster.Node // the serving nodes, if there are other groups behind them
	NoFailover   bool
	ListsLeaders bool // whether the target can name more than one
	Cuts         bool // whether the nemesis may cut links

	Limits   limits.Limits
	Measured *limits.Measurements
	Load     *clientload.Load
	Recovery *recovery.Waiter
	Logf     func(format string, arguments ...any)

	leaders *leading.Query // nil if the system has no leader
	rivals  leading.Rivals
	current atomic.Pointer[pacing.Pacer]
}

// Current returns what makes the decisions, or nil before the faults phase.
func (p *Pacer) Current() *pacing.Pacer { return p.current.Load() }

// overlapMargin lets the queries of both leaders prove an overlap that is longer than the bound.
const overlapMargin = 1500 * time.Millisecond

// Start creates the pacer at the beginning of the faults phase.
func (p *Pacer) Start(began time.Duration, leaders *leading.Query, s Source) {
	p.leaders = leaders
	extends, allowance := p.Extends, p.Allowance
	if !s.Quick {
		extends, allowance = false, 0
	}
	var bound, overlap time.Duration
	if p.Limits.Policy.Needs(guarantee.Leaders) {
		overlap = p.Limits.Outlasted(guarantee.Leaders) + overlapMargin
	}
	if p.Limits.Policy.Available() == "" { // Otherwise, outages count during faults too.
		bound = p.Limits.Outlasted(guarantee.LongFault)
	}
	var patience func() time.Duration // nil if the user has limited the waits
	if p.Limits.Requested.Failover == 0 {
		patience = p.Recovery.Patience
	}
	pacer := pacing.New(pacing.Config{
		Began: began, Ledger: p.Recovery.Ledger, Extends: extends, Allowance: allowance, Undecided: p.Recovery.Undecided, Bound: bound,
		Overlap: overlap, Led: s.Led,
		Outlast: p.longAbsence(), MustSurvive: p.mustSurvive, Aftereffects: p.Recovery.Aftereffects,
		Limit: p.Limits.Failover(), LimitText: p.Limits.Describe("Failover", p.Limits.Failover()),
		Recovery: patience, Timeout: p.Measured.Timeout, Waits: p.Waits, Kinds: s.Kinds(),
		Stateless: p.Stateless, HasLeader: p.leaders != nil, NoFailover: p.NoFailover,
		Cuts: p.Cuts, Observe: !p.Limits.Virtual, RealTime: !p.Limits.Virtual,
	})
	if p.leaders != nil {
		pacer.Leaders(0, 0, p.leaders.Healthy)
		p.rivals.Together = p.Topology.Together
		p.rivals.Recorder = p.Load.Recorder
		p.rivals.ComparesTerms = p.ListsLeaders && len(p.leaders.Healthy) > 0 && !p.rivals.Has(p.leaders.Healthy)
		p.leaders.Answered = func(took time.Duration, claims []pacing.Leadership) []pacing.Leadership {
			now := p.Load.Recorder.Now()
			p.rivals.Note(claims)
			p.recordAll(pacer.Leaders(now-took, now, claims))
			return pacer.WithoutDeposed(claims)
		}
	}
	p.current.Store(pacer)
}

// mustSurvive reports whether a fault leaves the nodes that the system needs.
func (p *Pacer) mustSurvive(fault history.Event) bool {
	return calm.LeavesMajority(p.Topology, p.Load.Members.Nodes(), fault, p.Limits.Policy.Tolerated(!p.NoFailover))
}

// longAbsence returns how long an absence must last to test the claimed bound on outages, or 0 if none has to.
// Under a claim of availability, the schedule opens with such absences instead.
func (p *Pacer) longAbsence() time.Duration {
	const longestBound = time.Minute
	bound := p.Limits.Policy.Bound(guarantee.LongFault)
	if bound == 0 || bound > longestBound || p.Limits.Policy.Available() != "" {
		return 0
	}
	length := bound + max(bound/10, time.Second)
	if !p.Affords(length) {
		return 0
	}
	return length
}

// Inform passes a completed operation to the pacer.
func (p *Pacer) Inform(o *history.Operation) {
	if pacer := p.current.Load(); pacer != nil {
		p.recordAll(pacer.Completed(o))
	}
}

// RecordStall passes a stall to the pacer, and records it unless there have been too many.
func (p *Pacer) RecordStall(count int, took time.Duration) {
	if pacer := p.current.Load(); pacer != nil {
		pacer.Stalled(p.Load.Recorder.Now())
	}
	if count <= maxStalls {
		p.Load.Recorder.Event(history.Event{Type: history.Stall, Took: took})
	}
}

func (p *Pacer) recordAll(events []history.Event) {
	for _, event := range events {
		p.Load.Recorder.Event(event)
		p.Load.Focus.Note(p.Load.Recorder.Latest(), event)
	}
}

// Pace implements Stage.Pace.
func (p *Pacer) Pace(ctx context.Context, next history.Event) time.Duration {
	pacer := p.current.Load()
	before := pacer.Postponed(p.Load.Recorder.Now())
	defer p.Load.Throttle(1)
	defer p.Load.Calibration.BackOff(0)
	if _, adapted := pacer.Waits(); adapted && p.leaders != nil && next.Type == history.Heal && pacer.AwaitsLeader(next.Fault) {
		p.leaders.Prefetch(ctx) // the nemesis asks too, but then it is too late to hold the fault
	}
	for {
		recovered := next.Type == history.Inject && p.Recovery.Recovered()
		decision := pacer.Decide(p.Load.Recorder.Now(), next, recovered)
		p.recordAll(decision.Events)
		p.Load.Throttle(decision.Load)
		p.Load.Focus.Expect(decision.Step)
		p.Load.Calibration.BackOff(decision.Stalled)
		p.Load.Calibration.Relax(decision.Unserved) // also while some nodes serve
		if decision.Notice != "" {
			p.Logf("%s", decision.Notice)
		}
		if decision.Sleep == 0 {
			break
		}
		if !concurrently.Sleep(ctx, decision.Sleep) {
			p.recordAll(pacer.Abandon(p.Load.Recorder.Now(), next))
			break
		}
	}
	if _, adapted := pacer.Waits(); adapted && p.leaders != nil && next.Type == history.Inject && pacing.Disrupts(next) {
		p.leaders.Poll(ctx) // so that the pacer knows whether the fault hits a leader
	}
	return pacer.Postponed(p.Load.Recorder.Now()) - before
}

// RecordFault implements Stage.Record. Goroutines that look for a new leader are added to polling.
func (p *Pacer) RecordFault(ctx context.Context, event history.Event, polling *sync.WaitGroup) {
	pacer := p.current.Load()
	if event.Type == history.Heal {
		event.Leader = pacer.Healed(p.Load.Recorder.Now(), event)
	}
	p.Load.Note(event)
	if event.Type == history.Inject && pacer.Injected(p.Load.Recorder.Now(), event, p.peers(event)) && p.leaders != nil {
		wanted := func() bool { return pacer.AwaitsLeader(event.Fault) || p.rivals.InDoubt() }
		polling.Go(func() { p.leaders.PollWhile(ctx, wanted) })
	}
}

// peers returns the number of nodes that could take over from the fault's victims, including those.
func (p *Pacer) peers(fault history.Event) int {
	members := p.Load.Members.Nodes()
	if len(fault.Nodes) == 0 {
		return len(members)
	}
	return len(p.Topology.GroupOf(fault.Nodes[0], members).Nodes)
}

// Extension returns by how much the faults phase has grown. An explicit Duration does not grow.
func (p *Pacer) Extension() time.Duration {
	if pacer := p.current.Load(); pacer != nil && p.Extends {
		return pacer.Postponed(p.Load.Recorder.Now())
	}
	return 0
}
