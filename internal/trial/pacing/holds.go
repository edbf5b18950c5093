package pacing

import (
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// After a failover, a fault stays active for a quarter of the time that the failover took, within
	// these bounds, so that clients use both the new leader and the old one.
	minLinger = 300 * time.Millisecond
	maxLinger = 3 * time.Second
	// minHold is the lowest limit of a hold once the system's failover time is known.
	minHold = 5 * time.Second
	// maxEssential limits the holds that do not count against the allowance.
	maxEssential = 10
)

// AnotherCutFollows is the Detail of a step that heals a partition at a random node, if the schedule
// has a later one that can be held instead.
const AnotherCutFollows = "another cut follows"

// A faultClass groups the faults under which a failover takes about equally long. A killed process
// resets its connections, for example, while a partition is noticed only by a timeout.
type faultClass struct {
	family     string
	hitsLeader bool
	oneWay     bool
}

func (d *disruption) class() faultClass {
	return faultClass{d.fault.Family, d.hitsLeader, IsOneWay(d.fault)}
}

// plain reports whether the fault isolates or stops exactly one node. Other faults often leave a
// system no way or no reason to fail over, so a fruitless hold of one proves less.
func (d *disruption) plain() bool { return len(d.fault.Nodes) == 1 && !IsOneWay(d.fault) }

// A holdClass groups the holds that are likely to end alike.
type holdClass struct {
	faultClass
	plain bool
}

// experience is what the faults so far have shown about the system.
type experience struct {
	slowest   map[faultClass]time.Duration // failover
	rests     map[string]int               // waits for replicas, by family
	injected  map[string]int               // faults, by family
	tested    map[string]bool              // families that removed a leader until a failover or the limit
	fruitless map[holdClass]bool           // holds at a leader that reached their limit
	// guessed means that a hold of a fault that hit no known leader has reached its limit.
	guessed bool
	// stoodStill means that a majority has served nothing for a whole failover timeout, and nothing else explains that.
	stoodStill   bool
	excusedHolds int  // that were meant to show that, and could not
	testedBound  bool // by an absence that outlasted it
	// fixed means that the system did not replace a leader that a plain fault had removed.
	fixed         bool
	cutFailedOver bool          // under a partition in both directions
	underCut      time.Duration // the slowest such failover to a node that was seen to lead
	shortened     bool          // a hold, before the failover time was known
	essential     int           // holds so far
}

// learn takes the failover of a disruption into account, if it had one.
func (p *Pacer) learn(d *disruption) {
	seen := max(d.elected, d.failedOver)
	if seen == 0 {
		return
	}
	class := d.class()
	p.slowest[class] = max(p.slowest[class], seen-d.injected)
	p.tested[class.family] = p.tested[class.family] || d.hitsLeader
	p.cutFailedOver = p.cutFailedOver || d.fault.Of().Cuts && !class.oneWay && (d.hitsLeader || !p.config.HasLeader)
	if d.successor != "" && d.fault.Of().Cuts && !class.oneWay {
		p.underCut = max(p.underCut, seen-d.injected)
	}
}

// FailoverUnderCut returns the longest time that the system has needed to replace a leader that was cut off in both
// directions, or 0 if it never has.
func (p *Pacer) FailoverUnderCut() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.underCut
}

// untested reports whether a fault has removed a leader, and no fault of its family has lasted until a
// failover or the limit.
func (p *Pacer) untested(d *disruption) bool { return d.hitsLeader && !p.tested[d.fault.Family] }

// holdable returns the fault to consider for a hold, or nil. Where faults overlap, that is only one of
// an untested family, and only if they together leave enough nodes for a failover.
func (p *Pacer) holdable() *disruption {
	faults := xslices.Map(p.active, func(d *disruption) history.Event { return d.fault })
	return xslices.Find(p.active, func(d *disruption) bool {
		return !d.considered && (len(p.active) == 1 || p.untested(d)) && Survivable(d.members, faults...)
	})
}

// hold returns the wait that keeps the active fault in place until the system has failed over, or nil
// if the fault should stay short. No fault is held twice.
func (p *Pacer) hold(now time.Duration, lastCut bool) *wait {
	d := p.holdable()
	if p.config.NoFailover || d == nil {
		return nil
	}
	d.considered = true
	class, outage := d.class(), p.inOutage(now, d)
	stateless := slices.ContainsFunc(d.fault.Nodes, func(node string) bool { return slices.Contains(p.config.Stateless, node) })
	blind := d.fault.NoLeader && d.fault.Of().Cuts && !stateless // it may have hit a leader that goes on serving
	reference, known := p.slowest[class]
	essential, fruitless := false, p.fruitless[holdClass{class, d.plain()}]
	switch {
	case d.elected > 0 || d.failedOver > 0: // the failover is under way
		essential = !known
	case !d.hitsLeader && !outage && !blind:
		return nil
	case known:
		if 2*p.total(now) > now-p.config.Began { // waits take up at most half of the phase
			return nil
		}
	case p.mayNotFailOver(now, d):
		essential = true
	case !d.hitsLeader:
		if p.guessed || !outage && !lastCut {
			return nil
		}
		essential = true
	case !p.tested[class.family]:
		essential = true
	case d.plain() && !fruitless && (len(p.slowest) > 0 || !p.fixed):
		essential = true
	case len(p.slowest) == 0:
		return nil
	default:
		// The system can fail over, so an earlier hold may have failed only because no replica was ready.
		// Shorter ones follow until the family has caused a failover.
		_, proven := p.slowest[faultClass{family: class.family, hitsLeader: true}]
		if fruitless && (proven || class.oneWay) {
			return nil
		}
		reference, essential = slices.Max(slices.Collect(maps.Values(p.slowest))), !proven
	}
	essential = essential && p.essential < maxEssential
	if essential {
		p.essential++
	}
	w := p.newWait(now, forFailover, essential, d.fault.Of().Cuts && !class.oneWay)
	allowed := w.limit
	if bound := max(reference*3/2, minHold); reference > 0 && d.elected == 0 && bound < w.limit {
		w.limit, w.reason = bound, "no failover within 1.5 times the slowest failover so far"
	}
	w.done = func(now time.Duration, _ bool) bool {
		if p.hidesOutage(now, d, reference) {
			p.shortened = true
			w.limit, w.reason, w.expired = now-w.began, "the fault was healed early, to test the bound on outages", nil
		} else if p.mayNotFailOver(now, d) {
			p.outlastStandstill(now, d, w, allowed)
		}
		needsNoFailover := blind && d.resumed == 0 && d.hitsOnlyFollowers(now, p.config.Timeout)
		if needsNoFailover && p.config.RealTime { // A simulated hold costs little, and tests a long absence.
			w.limit = min(w.limit, now-w.began)
		}
		if blind && now >= w.began+w.limit && !p.inOutage(now, d) {
			w.reason = "none was needed, because the other nodes kept serving"
		}
		return p.held(now, d, !d.hitsLeader && !blind)
	}
	w.end = func() time.Duration { return p.holdEnd(d) }
	w.quiet = func() bool { return d.elected == 0 && d.resumed == 0 }
	w.met = func() bool { return d.failedOver > 0 }
	if !known && w.limit > 0 {
		w.expired = func() { p.giveUp(d) }
	}
	return w
}

// hidesOutage reports whether a hold should end, because the fault and TCP's backoff after it would excuse an outage that may
// break the claimed bound. The outage may also be a slow failover, so that is tried only once unless its length is known.
func (p *Pacer) hidesOutage(now time.Duration, d *disruption, failover time.Duration) bool {
	if p.config.Bound <= 0 || d.mustSurvive { // Such an outage counts against the bound even while the fault lasts.
		return false
	}
	mayBeFailover := failover == 0 && d.elected == 0
	if mayBeFailover && p.shortened {
		return false
	}
	lasted := now - max(p.served(), d.injected)
	return lasted > max(p.config.Bound/2, minHold, failover*3/2)
}

// held reports whether a hold may end. One that only an outage has caused ends with that outage.
func (p *Pacer) held(now time.Duration, d *disruption, onlyForOutage bool) bool {
	if end := p.holdEnd(d); end != history.Never {
		return now >= end
	}
	return onlyForOutage && !p.inOutage(now, d)
}

// holdEnd returns when a hold ends, or history.Never if no failover has begun.
func (p *Pacer) holdEnd(d *disruption) time.Duration {
	var outlasted time.Duration
	if d.elected > 0 && d.fault.Of().Cuts {
		outlasted = d.elected + p.config.Overlap
	}
	switch {
	case d.failedOver > 0:
		return max(outlasted, d.failedOver+min(max((d.failedOver-d.injected)/4, minLinger), maxLinger))
	case d.elected > 0:
		return max(outlasted, max(d.elected, d.tried)+maxUntried+p.config.Timeout)
	}
	return history.Never
}

// giveUp takes note that a hold has reached its limit.
func (p *Pacer) giveUp(d *disruption) {
	switch {
	case d.elected > 0 || d.failedOver > 0:
	case d.hitsLeader:
		p.tested[d.fault.Family], p.fruitless[holdClass{d.class(), d.plain()}] = true, true
		p.fixed = p.fixed || d.plain()
	default:
		p.guessed = true
	}
}
