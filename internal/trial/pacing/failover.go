package pacing

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

const (
	// An outage is at least outageFailures consecutive failures over at least minOutage.
	outageFailures = 5
	minOutage      = 150 * time.Millisecond
	// minCalm is how long after an outage no other one may continue for it to count as a failover.
	minCalm = 500 * time.Millisecond
	// maxStreaks limits the keys that are tracked during one fault.
	maxStreaks = 10_000
	// maxUntried is how long a new leader is given for a first update if no client asks it for one.
	maxUntried = 3 * time.Second
)

// A disruption is an active fault that takes nodes away or cuts them off.
type disruption struct {
	fault      history.Event
	injected   time.Duration
	members    int  // of the cluster
	considered bool // for a hold
	// survivable means that at least half of the nodes are unaffected, so a failover is possible.
	survivable bool
	leaders    []Leadership // before the fault
	hitsLeader bool
	// mustSurvive means that the other nodes have to serve. Until excused, something else may have explained that they did not.
	mustSurvive bool
	excused     time.Duration

	// These are the last updates through the unaffected nodes that were served, and that failed.
	updated, failed time.Duration
	failures        int // of updates through those
	// These are the last updates that a victim served, and that failed at one.
	victimUpdated, victimFailed time.Duration

	// These follow a fault that hit a leader.
	unchanged time.Duration // the start of the last query that found no new leader
	successor cluster.Node  // the new leader, if one was seen
	elected   time.Duration // when it was first seen
	tried     time.Duration // when an update through an unaffected node last failed

	// These follow any other fault, and the keys of a system with several shards.
	streaks map[streakKey]*streak
	resumed time.Duration // when the last outage ended; zero if another one has continued since

	// failedOver is when the new leader first acknowledged an update or, if the fault hit no known
	// leader, when an outage was over. It is zero until then.
	failedOver time.Duration
}

// A streakKey selects the reads or the updates of one key, or of all keys.
type streakKey struct {
	key          string
	all, updates bool
}

// A streak is a sequence of consecutive failures.
type streak struct {
	failures    int
	began, last time.Duration
}

func (s *streak) isOutage(now time.Duration) bool {
	return s.failures >= outageFailures && now-s.began >= minOutage
}

// Disrupts reports whether a fault takes nodes away or cuts them off.
func Disrupts(fault history.Event) bool {
	family := fault.Of()
	return !family.Instant && (family.Away || family.Cuts && !fault.OnlyClients())
}

// IsOneWay reports whether the fault cuts a link in one direction only. A leader may still replicate
// under it, so it does not stand for a full partition.
func IsOneWay(fault history.Event) bool {
	links := fault.Directed()
	return slices.ContainsFunc(links, func(link history.Link) bool { return !slices.Contains(links, link.Opposite()) })
}

// Survivable reports whether the faults together leave at least half of the members unaffected.
func Survivable(members int, faults ...history.Event) bool {
	victims := map[cluster.Node]bool{}
	for _, fault := range faults {
		if len(fault.Nodes) == 0 { // a partition without a smaller side
			return false
		}
		for _, node := range fault.Nodes {
			victims[node] = true
		}
	}
	return 2*len(victims) <= members
}

// Injected takes note of a fault in a cluster of the given size. It reports whether the harness
// should query the leaders while [Pacer.AwaitsLeader] returns true.
func (p *Pacer) Injected(now time.Duration, fault history.Event, members int) (query bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !Disrupts(fault) {
		p.noteBeside(now, fault)
		return false
	}
	d := &disruption{fault: fault, injected: now, unchanged: now, streaks: map[streakKey]*streak{}, members: members, survivable: Survivable(members, fault)}
	d.mustSurvive = p.config.MustSurvive != nil && p.config.MustSurvive(fault)
	d.excused = now
	p.active = append(p.active, d)
	p.injected[fault.Family]++
	if !d.survivable {
		return false
	}
	if fault.Leader != "" || p.adapting { // in both cases the last query came just before the fault
		d.leaders = p.leaders.incumbents()
	}
	if fault.Leader != "" && !slices.ContainsFunc(d.leaders, func(l Leadership) bool { return l.Node == fault.Leader }) {
		d.leaders = append(d.leaders, Leadership{Node: fault.Leader})
	}
	d.hitsLeader = slices.ContainsFunc(p.leaders.withoutDeposed(d.leaders), func(l Leadership) bool { return slices.Contains(fault.Nodes, l.Node) })
	return d.hitsLeader && p.observes(d)
}

// observes reports whether a failover under the fault is watched for and recorded.
func (p *Pacer) observes(d *disruption) bool {
	return p.config.Observe || p.adapting || d.fault.Case != ""
}

// Healed takes note of a healed fault and returns the leader to record for it: the new leader if
// there is one, and never a node that only leads another shard.
func (p *Pacer) Healed(now time.Duration, heal history.Event) cluster.Node {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.healed = now
	i := slices.IndexFunc(p.active, func(d *disruption) bool { return d.fault.Fault == heal.Fault })
	if i < 0 {
		p.healBeside(now, heal)
		return heal.Leader
	}
	d := p.active[i]
	p.active = slices.Delete(p.active, i, i+1)
	p.learn(d)
	if d.hitsLeader && (d.successor != "" || heal.Leader != d.fault.Leader) {
		return d.successor
	}
	return heal.Leader
}

// Leaders takes note of the answer to a query that began at asked. A query that failed has no claims.
// It returns the failovers that the answer shows.
func (p *Pacer) Leaders(asked, now time.Duration, claims []Leadership) (failovers []history.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.leaders.update(claims)
	for _, d := range p.active {
		if !d.hitsLeader || d.successor != "" {
			continue
		}
		d.leaders = p.leaders.withoutResigned(d.leaders)
		d.successor = successor(d.leaders, p.leaders.last, d.fault.Nodes)
		if d.successor == "" {
			d.unchanged = max(d.unchanged, asked)
			continue
		}
		d.elected = now
		p.leaders.tookOver(d.successor, d.leaders, d.fault.Nodes)
		if p.observes(d) {
			failovers = append(failovers, history.Event{Type: history.Failover, Fault: d.fault.Fault, Leader: d.successor, Took: now - d.unchanged})
		}
	}
	return failovers
}

// WithoutDeposed returns the claims without those of leaders that a fault has deposed, but that have not yet noticed.
// Unless the system reports terms, only the order of the failovers shows which of two claims is the current one.
func (p *Pacer) WithoutDeposed(claims []Leadership) []Leadership {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.leaders.withoutDeposed(claims)
}

// AwaitsLeader reports whether the fault is active, has hit a leader, and no successor has been seen.
func (p *Pacer) AwaitsLeader(fault int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.active, func(d *disruption) bool { return d.fault.Fault == fault && d.hitsLeader && d.successor == "" })
}

// AwaitsFailover is like [Pacer.AwaitsLeader], but also reports an outage at the unaffected nodes.
func (p *Pacer) AwaitsFailover(now time.Duration, fault int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.active, func(d *disruption) bool {
		return d.fault.Fault == fault && p.observes(d) && (d.hitsLeader && d.successor == "" || d.failedOver == 0 && p.failing(now, d))
	})
}

// Stalled takes note that the harness itself did not run until now. The failures that this causes
// are no outage of the system.
func (p *Pacer) Stalled(now time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stalled = now
}

// Completed takes note of an operation, and returns the failovers that it shows.
func (p *Pacer) Completed(o *history.Operation) (failovers []history.Event) {
	request, sent := opclass.RequestOf(o, p.config.Kinds, p.config.Timeout)
	if !sent {
		return nil
	}
	updates, answered := request.Class == opclass.Updates, request.Reply == opclass.Answered
	p.mu.Lock()
	defer p.mu.Unlock()
	_, hasUpdates := p.config.Ledger.Progress()
	counts := answered
	if hasUpdates {
		counts = updates && request.Outcome == opclass.Served
	}
	for _, d := range p.active {
		d.noteVictims(o, counts, updates || !hasUpdates)
		if !p.observes(d) || !d.survivable || d.failedOver > 0 || o.Invoke < d.injected || slices.Contains(d.fault.Nodes, o.Node) {
			continue
		}
		deposed := slices.Contains(d.fault.Nodes, o.ServedBy)
		if counts {
			d.updated = o.Complete
		} else if !answered && (updates || !hasUpdates) {
			d.failed = o.Complete
			d.failures++
		}
		if d.hitsLeader && len(d.leaders) > 1 && updates {
			d.extend(streakKey{key: o.Key, updates: true}, o, deposed || !answered)
		}
		switch {
		case !d.hitsLeader:
			if p.endsOutage(d, o, request, deposed) {
				d.failedOver = o.Complete
				failovers = append(failovers, history.Event{Type: history.Failover, Fault: d.fault.Fault, Took: o.Complete - d.resumed})
			}
		case counts && !deposed && d.successor != "" && o.Invoke >= d.elected && !p.shardFails(o.Complete, d):
			d.failedOver = o.Complete
		case deposed || !request.Acknowledged() && (updates || !hasUpdates):
			d.tried = o.Complete
		}
	}
	return failovers
}

// noteVictims takes note of an operation that a victim has served, or that has failed at one although it could have shown that.
func (d *disruption) noteVictims(o *history.Operation, served, relevant bool) {
	atVictim := slices.Contains(d.fault.Nodes, o.Node)
	switch {
	case served && (atVictim || slices.Contains(d.fault.Nodes, o.ServedBy)):
		d.victimUpdated = o.Complete
	case relevant && atVictim && !served:
		d.victimFailed = o.Complete
	}
}

// hitsOnlyFollowers reports whether the other nodes have served every update for a while, and the victims none. No failover can
// then come. That lasts several client timeouts, so a request that hangs has failed by then.
func (d *disruption) hitsOnlyFollowers(now, timeout time.Duration) bool {
	const least, timeouts = 2 * time.Second, 4
	since := now - max(least, timeouts*timeout)
	othersServe := d.updated > since && d.failed < since
	victimsDoNot := d.victimFailed > since && d.victimUpdated < since
	return d.injected < since && othersServe && victimsDoNot
}

// shardFails reports whether the updates of some key still fail soon after an election, so that an
// acknowledgement may come from another shard than the new leader's.
func (p *Pacer) shardFails(now time.Duration, d *disruption) bool {
	return now < d.elected+max(minHold, d.elected-d.injected) && p.failing(now, d)
}

// endsOutage adds an operation to the streaks, and reports whether an outage is now over for good.
// An operation that was redirected to a victim counts as a failure, whatever its outcome.
func (p *Pacer) endsOutage(d *disruption, o *history.Operation, request opclass.Request, deposed bool) bool {
	// A lock is unavailable while its holder is cut off, so a refusal counts as a failure.
	failed := deposed || request.Outcome == opclass.NotServed || request.Outcome == opclass.Blocked
	if failed || request.Outcome == opclass.Served {
		updates := request.Class == opclass.Updates
		d.extend(streakKey{key: o.Key, updates: updates}, o, failed)
		d.extend(streakKey{all: true, updates: updates}, o, failed)
	}
	// In a sharded system, success may only mean that clients have moved on to other keys.
	calm := max(minCalm, 2*p.config.Timeout)
	return d.resumed > 0 && o.Complete >= d.resumed+calm && p.stalled <= max(0, d.resumed-calm)
}

// extend adds an operation to a streak.
func (d *disruption) extend(key streakKey, o *history.Operation, failed bool) {
	s := d.streaks[key]
	if s == nil {
		if len(d.streaks) >= maxStreaks {
			return
		}
		s = &streak{}
		d.streaks[key] = s
	}
	if !failed {
		if s.isOutage(o.Complete) && d.resumed == 0 {
			d.resumed = o.Complete
		}
		*s = streak{last: o.Complete}
		return
	}
	if s.failures == 0 {
		s.began = max(s.last, o.Invoke)
	}
	s.failures++
	s.last = o.Complete
	if s.failures >= outageFailures && o.Invoke > d.resumed {
		d.resumed = 0
	}
}

// standsStill reports whether the unaffected nodes have served no update in the second half of a fault, although they were asked.
func (d *disruption) standsStill(now time.Duration) bool {
	middle := d.injected + (now-d.injected)/2
	return d.updated < middle && d.failed > middle
}

// inOutage reports whether operations through the unaffected nodes keep failing, or did until just now.
func (p *Pacer) inOutage(now time.Duration, d *disruption) bool {
	// A slow load, such as a driver's, may not fail often enough for a streak before the fault is due to end.
	const fewest = 2
	onlyFailed := d.updated == 0 && d.failures >= fewest && d.elected == 0 && d.standsStill(now)
	return d.resumed > 0 || onlyFailed || p.failing(now, d)
}

func (p *Pacer) failing(now time.Duration, d *disruption) bool {
	recent := now - time.Duration(float64(max(time.Second, 2*p.config.Timeout))/p.load) // failures are rarer at a lower load
	for _, s := range d.streaks {
		if s.isOutage(now) && s.last > recent {
			return true
		}
	}
	return false
}
