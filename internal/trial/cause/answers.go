package cause

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// This file has the rules by which a fault fits a wrong answer.

// ofForgetting are the anomalies of a system that has forgotten an update, as it may in a failover.
var ofForgetting = []anomaly.Name{anomaly.LostCommit, anomaly.OffsetReused, anomaly.OffsetWentBack, anomaly.DoubleSwap, anomaly.DuplicateID}

func (s *scene) fitToAnswer(f Fault) fit {
	switch {
	case s.update.Outcome == history.Fail && s.interferes(f, s.update):
		return specific
	case s.destroys(f), s.reversesOrder(f):
		return specific
	case s.hidesUpdate(f) && len(s.leaders)+len(s.logged.installations) > 0:
		return specific
	case s.hidesUpdate(f): // Nothing shows that the node has a replica. It may only pass requests on.
		return timely
	case s.shouldHaveHealed(f) && !s.splitsReplicas(f):
	case slices.Contains(ofForgetting, s.violation.Anomaly) && f.TakesLeader() != "" && s.interruptsUpdate(f):
		return specific
	case s.interruptsUpdate(f), s.interruptsAnswer(f), s.causesElection(f), s.restartsMost(f), s.restartsOrigin(f):
		return timely
	case s.destroysElsewhere(f), s.repeatsUpdates(f), s.splitsReplicas(f), s.leavesOpen(f):
		return timely
	case !f.overlaps(s.since, s.at):
	case disrupts(f.Incident) && hits(f.Incident, s.nodes...), f.Of().Ends && hits(f.Incident, s.involved(s.update)...):
		return possible
	}
	return unrelated
}

// repeatsUpdates reports whether a fault may have made a node apply updates twice, and the anomaly shows that. A lost message makes
// its sender try again, and a restart replays a log.
func (s *scene) repeatsUpdates(f Fault) bool {
	duplicates := []anomaly.Name{anomaly.AppendedTwice, anomaly.DuplicateElements, anomaly.DequeuedTwice}
	if !s.isSum && !slices.Contains(duplicates, s.violation.Anomaly) {
		return false
	}
	return f.overlaps(s.since, s.answer.Invoke) && (f.Write != nil || f.Of().Ends && s.leavesTrace(f, s.nodes))
}

// leavesOpen reports whether a fault has held up an update of the witness whose outcome is unknown. Such an update can take
// effect late, or twice.
func (s *scene) leavesOpen(f Fault) bool {
	return slices.ContainsFunc(s.violation.Witness, func(o history.Operation) bool {
		isOpen := o.Outcome == history.Info && o.Invoke <= s.at
		o.Complete = o.Invoke + min(s.run.Manifest.Timeout, lingering)
		return isOpen && (disrupts(f.Incident) || f.Write != nil) && s.interferes(f, o)
	})
}

// splitsReplicas reports whether any node of a system without a leader has missed the update. It can spread its old data once
// it is back.
func (s *scene) splitsReplicas(f Fault) bool {
	missed := s.hasUpdate && takesAway(f.Incident) && f.overlaps(s.update.Invoke, s.update.Complete)
	return s.run.Manifest.NoFailover && missed && f.End < s.end
}

// interferes reports whether a fault has hit an operation's nodes while it ran. A wrong clock does not hold a request up.
func (s *scene) interferes(f Fault, o history.Operation) bool {
	return f.Of().On != history.OnClocks && f.overlaps(o.Invoke, o.Complete) && hits(f.Incident, s.involved(o)...)
}

// destroys reports whether a fault has discarded data at a node that had the update, after that was last seen.
func (s *scene) destroys(f Fault) bool {
	return f.damages() && s.findsUpdate(f) && s.leavesTrace(f, slices.Concat(s.nodes, s.involved(s.update)))
}

// destroysElsewhere is like destroys for the other nodes, any of which may own the data if no leader is known.
func (s *scene) destroysElsewhere(f Fault) bool {
	return f.damages() && s.findsUpdate(f) && s.leaders.at(f.Begin-1).leader == "" && s.leavesTrace(f, f.Nodes)
}

func (f Fault) damages() bool { return len(f.Lost) > 0 || marks.RowOf(f.Of()).LosesSyncedData() }

// findsUpdate reports whether a fault came while the update can have been lost.
func (s *scene) findsUpdate(f Fault) bool {
	return s.hasUpdate && s.since <= f.Begin && f.Begin <= s.at && !s.shouldHaveHealed(f)
}

// shouldHaveHealed reports whether a system without a leader still had the update at some node after a fault. It should then
// have spread it again, so the fault explains nothing.
func (s *scene) shouldHaveHealed(f Fault) bool {
	return s.run.Manifest.NoFailover && slices.ContainsFunc(s.violation.Witness, func(o history.Operation) bool {
		return o.Invoke > f.End && s.isRead(&o) && !o.Output.Equal(s.answer.Output)
	})
}

// leavesTrace reports whether a fault has hit one of some nodes, whose state no snapshot has replaced before the answer.
func (s *scene) leavesTrace(f Fault, nodes []string) bool {
	return slices.ContainsFunc(nodes, func(node string) bool {
		isReplaced := slices.ContainsFunc(s.logged.installations, func(line sighting) bool {
			return line.node == node && f.End <= line.at && line.at <= s.at
		})
		return hits(f.Incident, node) && !isReplaced
	})
}

// reversesOrder reports whether a wrong clock has made an update of the witness seem older than an earlier one, which has won.
func (s *scene) reversesOrder(f Fault) bool {
	if f.Clock == nil || s.isSum {
		return false
	}
	stamp := func(o history.Operation) time.Duration {
		if !f.overlaps(o.Invoke, o.Invoke) || !hits(f.Incident, s.involved(o)...) {
			return o.Invoke
		}
		return o.Invoke + f.Clock.Offset + time.Duration(f.Clock.Drift*float64(o.Invoke-f.Begin))
	}
	updates := xslices.Filter(s.violation.Witness, func(o history.Operation) bool { return !s.isRead(&o) })
	if len(updates) == 0 {
		return false
	}
	last := updates[len(updates)-1]
	return slices.ContainsFunc(updates, func(o history.Operation) bool {
		hasWon := o.Input.Len() == 0 || slices.Contains(s.answer.Output.Ints(), lastOf(o.Input)) || !s.answer.Output.IsInts()
		return o.Invoke < last.Invoke && stamp(o) > stamp(last) && (hasWon || !s.isRead(&s.answer))
	})
}

// hidesUpdate reports whether a node that gave the wrong answer was away while the update took place elsewhere. If it then
// caught up by a snapshot, it was behind until that, however long ago the fault had ended.
func (s *scene) hidesUpdate(f Fault) bool {
	isAcknowledged := s.update.Outcome == history.OK && !s.isRead(&s.update)
	neverSeen := s.since == s.update.Invoke && !s.isSum
	if !takesAway(f.Incident) || !isAcknowledged || !neverSeen {
		return false
	}
	origin := cmp.Or(s.leaders.at(s.update.Complete).leader, s.update.Server())
	return slices.ContainsFunc(s.nodes, func(node string) bool {
		isAway := slices.Contains(f.Nodes, node) || len(f.Nodes) == 0 && slices.Contains(f.Directed(), history.Link{From: origin, To: node})
		return isAway && f.Begin <= s.update.Complete && s.update.Complete <= max(f.End, s.caughtUp(node, f))
	})
}

// caughtUp returns when a node installed a snapshot between a fault and its next absence, or 0 if it did not before the answer.
func (s *scene) caughtUp(node string, f Fault) time.Duration {
	until := s.at
	for _, next := range s.injected {
		if next.Begin > f.End && takesAway(next) && slices.Contains(next.Nodes, node) {
			until = min(until, next.Begin)
		}
	}
	return xslices.Find(s.logged.installations, func(line sighting) bool {
		return line.node == node && f.End <= line.at && line.at <= until
	}).at
}

// interruptsUpdate reports whether a fault has hit the node that took the update before that may have been safe.
func (s *scene) interruptsUpdate(f Fault) bool {
	update := s.update
	if !s.hasUpdate || s.isRead(&update) || !disrupts(f.Incident) && f.Write == nil {
		return false
	}
	origins := s.involved(update)
	if leader := cmp.Or(s.leaders.at(update.Invoke).leader, f.TakesLeader()); leader != "" {
		origins = append(xslices.Filter(origins, func(node string) bool { return node != update.Server() }), leader)
	} else if f.Of().Ends { // Any node may own the data, such as the one that lacks it later.
		origins = append(origins, s.nodes...)
	}
	soonAfter := f.Write == nil && update.Complete <= f.Begin && f.Begin <= min(update.Complete+lingering, s.at)
	return s.interferes(f, update) || soonAfter && hits(f.Incident, origins...)
}

// interruptsAnswer reports whether a fault has hit the node that gave the answer, at that time or just before. If another node
// had just been elected, this one has probably only forwarded the request.
func (s *scene) interruptsAnswer(f Fault) bool {
	answer := s.answer
	if f.Write != nil {
		return answer.Invoke <= f.Begin && f.Begin <= answer.Complete && hits(f.Incident, answer.Node)
	}
	nodes := s.nodes
	if term, isNew := s.newTerm(); isNew && term.previous != answer.Server() {
		nodes = []string{term.leader}
	}
	hasMet := f.overlaps(answer.Invoke-lingering, answer.Invoke) || answer.Invoke < f.Begin && f.End < answer.Complete
	return disrupts(f.Incident) && hasMet && hits(f.Incident, nodes...) && !s.hasSettledSince(f)
}

// hasSettledSince reports whether a fault was over before the update, and the node that gave the wrong answer had given
// many right ones since. The fault would have shown in those.
func (s *scene) hasSettledSince(f Fault) bool {
	const many = 10
	if f.End >= s.since {
		return false
	}
	answers := 0
	for o := range s.run.History.Each() {
		inBetween := f.End <= o.Invoke && o.Complete < s.answer.Invoke
		if inBetween && o.Outcome == history.OK && o.Server() == s.answer.Server() && s.isRead(o) {
			answers++
		}
	}
	return answers >= many
}

// newTerm returns the term in which the answer was given, and whether that had just begun.
func (s *scene) newTerm() (_ term, isNew bool) {
	term := s.leaders.at(s.at)
	return term, term.previous != "" && s.answer.Invoke-term.latest <= lingering
}

// causesElection reports whether a fault has removed the leader whose successor had just been elected at the time of the answer.
func (s *scene) causesElection(f Fault) bool {
	term, isNew := s.newTerm()
	removes := takesAway(f.Incident) && slices.Contains(f.Nodes, term.previous) || marks.RowOf(f.Of()).MovesLeader
	return isNew && removes && f.overlaps(term.earliest-lingering, term.latest)
}

// restartsMost reports whether most nodes had to recover the update from their disks, after it was last seen.
func (s *scene) restartsMost(f Fault) bool {
	return s.findsUpdate(f) && f.Of().Ends && 2*len(f.Nodes) > len(s.run.Manifest.Nodes) && hits(f.Incident, s.nodes...)
}

// restartsOrigin reports whether a fault is the first restart of the node that took the update, and would have done the harm
// before a restart of most nodes if that node had the only copy. A leader is unlikely to have that.
func (s *scene) restartsOrigin(f Fault) bool {
	endsOrigin := func(other incident.Incident) bool {
		return other.Of().Ends && other.Begin >= s.since && slices.Contains(other.Nodes, s.update.Server())
	}
	if len(s.leaders) > 0 || !s.findsUpdate(f) || xslices.Find(s.injected, endsOrigin).Fault != f.Fault {
		return false
	}
	return slices.ContainsFunc(s.injected, func(later incident.Incident) bool { return s.restartsMost(Fault{Incident: later}) })
}

// prolongsLease reports whether a clock was behind at the node that answered, while an outage kept that node from learning
// that time had passed.
func (s *scene) prolongsLease(clock, outage Fault) bool {
	if s.symptom != wrongAnswer || clock.Clock == nil || clock.Clock.Offset >= 0 && clock.Clock.Drift >= 0 {
		return false
	}
	node := s.answer.Server()
	atOneNode := slices.Contains(clock.Nodes, node) && slices.Contains(outage.Nodes, node)
	mayHaveLed := outage.ofLeader || len(s.leaders) == 0
	survives := mayHaveLed && takesAway(outage.Incident) && !outage.Of().Ends
	return atOneNode && survives && clock.overlaps(s.answer.Invoke, s.answer.Complete) && outage.overlaps(s.answer.Invoke-lingering, s.at)
}
