package pacing

import (
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

const (
	// After a wait for service, the system serves for a quarter of the time that it was unavailable,
	// within these bounds, before the next fault.
	minService = 250 * time.Millisecond
	maxService = 3 * time.Second
	// recoveryMargin is by how much a wait outlasts the recovery timeout, which begins only when restarted nodes listen.
	recoveryMargin = 15 * time.Second
	// Every hurriedFault-th fault does not wait for service, so that some faults hit a recovering system.
	hurriedFault = 3
	// A family is expected to hit a leader within its first earlyFaults faults, if it ever does.
	earlyFaults = 2
	// maxRests is before how many of a family's faults the system is given time to restore its replicas.
	maxRests = 4
)

// awaitService returns the wait for the system to acknowledge an update since the last fault, or nil
// if there is no need. Before a fault that may be held, every node must serve, because a failover
// needs them.
func (p *Pacer) awaitService(now time.Duration, next history.Event, recovered bool) *wait {
	if p.healed == 0 || len(p.active) > 0 {
		return nil
	}
	_, known := p.slowest[faultClass{family: next.Family, hitsLeader: p.config.HasLeader}]
	mayFailOver := len(p.slowest) > 0 || p.config.HasLeader && !p.tested[next.Family] && p.injected[next.Family] < earlyFaults
	everyNode := Disrupts(next) && mayFailOver && !known && !p.config.NoFailover && !p.degraded && p.config.Led == nil
	if !everyNode && next.Fault%hurriedFault == 0 && !p.undecided(next) {
		return nil
	}
	serves := func(recovered bool) bool {
		return (everyNode && recovered || !everyNode && p.served() > p.healed) && !p.undecided(next)
	}
	// A system that is slow to fail over is likely to be slow to make a replica ready for that, and
	// serves in the meantime.
	rested := p.healed
	if everyNode && len(p.slowest) > 0 && p.config.HasLeader && p.rests[next.Family] < maxRests {
		rested += slices.Max(slices.Collect(maps.Values(p.slowest))) / 2
	}
	if now < rested {
		p.rests[next.Family]++
	} else if serves(recovered) {
		return nil
	}
	w := p.newWait(now, forService, false, false)
	if p.served() < p.unserved { // nothing has been served since the last wait gave up
		w.limit, w.reason = 0, p.unservedReason
	}
	stopped, resumed, extended := p.served(), time.Duration(0), false
	w.end = func() time.Duration {
		if resumed == 0 {
			return history.Never
		}
		return max(rested, resumed+min(max((resumed-stopped)/4, minService), maxService))
	}
	w.done = func(now time.Duration, recovered bool) bool {
		if p.undecided(next) {
			resumed = 0
		} else if resumed == 0 && serves(recovered) {
			resumed = now
		}
		if !extended && now >= w.began+w.limit && (p.served() <= p.healed || p.undecided(next)) {
			extended = p.outlastRecovery(w)
		}
		return now >= w.end()
	}
	w.quiet = func() bool { return resumed == 0 }
	w.met = func() bool { return resumed > 0 }
	w.expired = func() {
		p.degraded = p.degraded || everyNode
		p.unserved, p.unservedReason = p.healed, w.reason
		p.outlasted = p.outlasted || extended
	}
	return w
}

func (p *Pacer) served() time.Duration {
	if p.config.Led != nil {
		return p.config.Led()
	}
	served, _ := p.config.Ledger.Progress()
	return served
}

// undecided calls Config.Undecided, unless one wait has already outlasted the recovery timeout.
func (p *Pacer) undecided(next history.Event) bool {
	return p.config.Undecided != nil && !p.outlasted && p.config.Undecided(next)
}

// outlastRecovery extends a long wait in which nothing has been served, and reports whether it did.
func (p *Pacer) outlastRecovery(w *wait) bool {
	_, hasUpdates := p.config.Ledger.Progress()
	if p.config.Recovery == nil || !p.config.Extends || !hasUpdates || p.outlasted || w.limit < p.config.Limit/2 {
		return false
	}
	limit := p.healed + p.config.Recovery() + recoveryMargin - w.began
	if limit <= w.limit {
		return false
	}
	w.limit, w.reason = limit, "no service within the recovery timeout"
	return true
}
