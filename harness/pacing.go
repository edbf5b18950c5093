package harness

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

const (
	pacePoll = 20 * time.Millisecond
	// After a failover, a fault stays active for a quarter of the time that the failover took, within
	// these bounds, so that the new leader acknowledges updates before the old one returns.
	minLinger = 300 * time.Millisecond
	maxLinger = 3 * time.Second
	// minHold is the lowest limit of a hold once the system's failover time is known.
	minHold = 5 * time.Second
	// After a wait for service, the system serves for a quarter of the time that it was unavailable,
	// within these bounds, before the next fault.
	minService = 250 * time.Millisecond
	maxService = 3 * time.Second
	// minDelay is the least delay of a step that postpones the later ones.
	minDelay = 250 * time.Millisecond
	// Every hurriedFault-th fault does not wait for service, so that some faults hit a recovering system.
	hurriedFault = 3
)

// A holdReason is why a failover is expected under a fault.
type holdReason int

const (
	leaderHit holdReason = iota // the fault hit a leader
	outage                      // operations through the other nodes keep failing
	unseenCut                   // the system names no leader, and a partition may have hit one
)

// A holdClass groups the holds that are likely to end alike. A fault with several victims often leaves
// a system no way to fail over where a fault with one victim does.
type holdClass struct {
	reason  holdReason
	several bool
}

// futileHolds returns how many holds of the class may reach the failover timeout before the pacer
// concludes that the system does not fail over under them.
func (c holdClass) futileHolds() int {
	if c.reason == leaderHit && !c.several {
		return 2
	}
	return 1
}

// A faultClass groups the faults under which a failover takes about equally long. A killed process
// resets its connections, for example, while a partition is noticed only by a timeout.
type faultClass struct {
	family     string
	hitsLeader bool
	oneWay     bool
}

// isOneWay reports whether the fault cuts a link in one direction only. A leader may still replicate
// under it, so it does not stand for a full partition.
func isOneWay(fault history.Event) bool {
	links := fault.Directed()
	return slices.ContainsFunc(links, func(link history.Link) bool {
		return !slices.Contains(links, history.Link{From: link.To, To: link.From})
	})
}

// A pacer implements Stage.Pace. It postpones the steps of a fault schedule, either by the trial's
// Waits or by what the system does.
type pacer struct {
	run   *run
	began time.Duration // of the faults phase

	// These belong to the goroutine that calls pace.
	slowest       map[faultClass]time.Duration // failover
	futile        map[holdClass]int
	cutFailedOver bool // under a partition in both directions
	lastHeld      int  // number of the last fault that was considered for a hold
	unserving     bool // a wait for service reached its limit

	mu       sync.Mutex
	adapting bool
	waits    []history.Wait
	waited   time.Duration // in finished waits
	waiting  time.Duration // when the current wait began; zero if there is none
}

func newPacer(r *run) *pacer {
	return &pacer{run: r, began: r.recorder.Now(), slowest: map[faultClass]time.Duration{}, futile: map[holdClass]int{}}
}

// adapts reports whether the schedule is being paced by what the system does.
func (p *pacer) adapts() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.adapting
}

// total returns how long the schedule has been postponed so far.
func (p *pacer) total() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waiting > 0 {
		return p.waited + p.run.recorder.Now() - p.waiting
	}
	return p.waited
}

// extension returns by how much the faults phase has grown. An explicit Duration does not grow.
func (p *pacer) extension() time.Duration {
	if p.run.automatic.duration {
		return p.total()
	}
	return 0
}

// allowance returns the limit of all waits together. An explicit Duration always keeps
// DefaultDuration for the planned faults, so a shorter one is not paced.
func (p *pacer) allowance() time.Duration {
	if p.run.automatic.duration {
		return waitsPerRun * p.run.failoverTimeout()
	}
	return p.run.Duration - DefaultDuration
}

// left returns what remains of the allowance. Until a partition has caused a failover, part of it is
// reserved for one: a leader that is cut off but keeps running is the most likely to do harm.
func (p *pacer) left(useReserve bool) time.Duration {
	left := p.allowance() - p.total()
	if useReserve || p.cutFailedOver || !slices.Contains(p.run.needs(), cluster.CutFault) {
		return left
	}
	return left - min(p.run.failoverTimeout(), p.allowance()/2)
}

// pace implements Stage.Pace.
func (p *pacer) pace(ctx context.Context, next history.Event) time.Duration {
	before := p.total()
	switch {
	case p.run.Waits != nil:
		p.waitAsPrescribed(ctx, next)
	case p.allowance() > 0:
		p.mu.Lock()
		p.adapting = true
		p.mu.Unlock()
		p.run.monitor.enable()
		p.absorbDelay(next)
		p.awaitFailover(ctx, next)
		if next.Type == history.Inject {
			p.awaitService(ctx, next)
			if p.run.leaders != nil && disrupts(next) {
				p.run.leaders.poll(ctx) // so that the monitor knows whether the fault hits a leader
			}
		}
	}
	return p.total() - before
}

// delay returns how late the step is.
func (p *pacer) delay(next history.Event) time.Duration {
	return max(0, p.run.recorder.Now()-p.began-next.Planned).Round(time.Millisecond)
}

// absorbDelay postpones the schedule if the previous step was slow, as a restart of containers can
// be. Otherwise the following faults would be too short, or would not take place.
func (p *pacer) absorbDelay(next history.Event) {
	if delay := min(p.delay(next), p.left(false)); delay >= minDelay {
		p.add(waitBefore(next, delay))
	}
}

func (p *pacer) waitAsPrescribed(ctx context.Context, next history.Event) {
	i := slices.IndexFunc(p.run.Waits, func(w history.Wait) bool { return w == waitBefore(next, w.Length) })
	if i < 0 {
		return
	}
	length := p.run.Waits[i].Length
	passed := min(p.delay(next), length)
	p.add(waitBefore(next, passed))
	if passed < length {
		p.wait(ctx, next, "", waitLimit{length: length - passed}, func() bool { return false })
	}
}

func waitBefore(step history.Event, length time.Duration) history.Wait {
	return history.Wait{Fault: step.Fault, Heal: step.Type == history.Heal, Length: length}
}

// awaitFailover keeps the active fault in place until the system has failed over, if that is to be
// expected. It holds one fault of each family, and further ones while waits take up at most half of
// the phase; the others stay short.
func (p *pacer) awaitFailover(ctx context.Context, next history.Event) {
	state, ok := p.run.monitor.only()
	if !ok || state.fault.Fault == p.lastHeld {
		return
	}
	p.lastHeld = state.fault.Fault
	reason, expected := expectsFailover(state)
	class, hold := faultClass{state.fault.Family, state.hitsLeader, isOneWay(state.fault)}, holdClass{reason, len(state.fault.Nodes) > 1}
	fullCut := state.fault.Of().Cuts && !class.oneWay
	slowest, known := p.slowest[class]
	wanted := state.failedOver > 0 || p.futile[hold] < hold.futileHolds()
	if known {
		wanted = 2*p.total() <= p.run.recorder.Now()-p.began
	}
	if expected && wanted {
		limit := p.limit(history.ForFailover, fullCut && !hold.several)
		reference := slowest
		if !known && (hold.several || class.oneWay) && len(p.slowest) > 0 {
			reference = slices.Max(slices.Collect(maps.Values(p.slowest)))
		}
		if bound := max(reference*3/2, minHold); reference > 0 && bound < limit.length {
			limit = waitLimit{bound, "no failover within 1.5 times the slowest failover so far"}
		}
		done := p.wait(ctx, next, history.ForFailover, limit, func() bool {
			state, _ = p.run.monitor.only()
			if state.failedOver == 0 {
				return reason == outage && !state.outage
			}
			linger := min(max((state.failedOver-state.injected)/4, minLinger), maxLinger)
			return p.run.recorder.Now() >= state.failedOver+linger
		})
		if !done && !known && limit.length > 0 {
			p.futile[hold]++
		}
	}
	if state.failedOver > 0 {
		p.slowest[class] = max(slowest, state.failedOver-state.injected)
		p.cutFailedOver = p.cutFailedOver || fullCut && (state.hitsLeader || p.run.leaders == nil)
	}
}

func expectsFailover(state response) (reason holdReason, expected bool) {
	switch {
	case state.hitsLeader:
		return leaderHit, true
	case state.outage || state.failedOver > 0:
		return outage, true
	}
	return unseenCut, state.fault.NoLeader && state.fault.Of().Cuts
}

// awaitService waits until the system has acknowledged an update since the last fault. Before a fault
// that may be held, it waits until every node serves, because a failover needs them.
func (p *pacer) awaitService(ctx context.Context, next history.Event) {
	healed := p.run.load.situation.lastHealed()
	if healed == 0 || p.unserving || !p.run.monitor.idle() {
		return
	}
	_, known := p.slowest[faultClass{family: next.Family, hitsLeader: p.run.leaders != nil}]
	everyNode := disrupts(next) && len(p.slowest) > 0 && !known
	if !everyNode && next.Fault%hurriedFault == 0 {
		return
	}
	serves := func() bool {
		if everyNode {
			return !p.run.recovery(healed).waits
		}
		return p.run.load.updatedSince(healed)
	}
	if serves() {
		return
	}
	stopped := p.run.load.lastUpdate()
	defer p.run.load.calibration.relax(0)
	var resumed time.Duration
	p.unserving = !p.wait(ctx, next, history.ForService, p.limit(history.ForService, false), func() bool {
		p.run.load.calibration.relax(p.run.recorder.Now() - healed)
		if resumed == 0 && serves() {
			resumed = p.run.recorder.Now()
		}
		return resumed > 0 && p.run.recorder.Now() >= resumed+min(max((resumed-stopped)/4, minService), maxService)
	})
}

// A waitLimit is how long a wait may take, and what to report if it takes that long.
type waitLimit struct {
	length time.Duration
	reason string
}

// limit returns the failover timeout, or what is left of the allowance if that is less.
func (p *pacer) limit(cause string, useReserve bool) waitLimit {
	timeout := p.run.failoverTimeout()
	if left := p.left(useReserve); left < timeout {
		return waitLimit{left, fmt.Sprintf("no %s in the remaining wait time; use a longer --duration", cause)}
	}
	return waitLimit{timeout, fmt.Sprintf("no %s within %s", cause, p.run.describeTimeout("Failover", timeout))}
}

// wait postpones the next step until done returns true, the limit is reached, or ctx ends. It records
// the wait and reports whether done returned true.
func (p *pacer) wait(ctx context.Context, next history.Event, cause string, bound waitLimit, done func() bool) bool {
	limit := bound.length
	if finished := done(); finished || limit < pacePoll && cause != "" {
		return finished
	}
	began := p.run.recorder.Now()
	p.mu.Lock()
	p.waiting = began
	p.mu.Unlock()
	finished, announced := false, cause == ""
	for took := time.Duration(0); !finished && took < limit && sleep(ctx, min(pacePoll, limit-took)); {
		finished, took = done(), p.run.recorder.Now()-began
		if !announced && took > progressEvery {
			announced = true
			p.run.tell("waiting up to %v for %s …", limit.Round(time.Second), cause)
		}
	}
	took := min(p.run.recorder.Now()-began, limit).Round(time.Millisecond)
	p.add(waitBefore(next, took))
	event := history.Event{Type: history.Waited, Fault: next.Fault, Mode: string(next.Type), Detail: cause, Took: took}
	if !finished {
		event.Reason = bound.reason
	}
	p.run.recorder.Event(event)
	return finished
}

// add ends the current wait.
func (p *pacer) add(wait history.Wait) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = 0
	p.waited += wait.Length
	if last := len(p.waits) - 1; last >= 0 && p.waits[last].Fault == wait.Fault && p.waits[last].Heal == wait.Heal {
		p.waits[last].Length += wait.Length
	} else if wait.Length > 0 {
		p.waits = append(p.waits, wait)
	}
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
	if r.pacer != nil && r.pacer.adapts() {
		timing.Paced, timing.Waits = true, r.pacer.waits
	}
	return timing
}
