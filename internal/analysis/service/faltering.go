package service

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A node falters if it serves some of its reads, or of its updates, but a clearly smaller share than before the faults. A few
// answers in a row must not count as its recovery, so the ledger judges by the latest outcomes.
const (
	// recentOutcomes is the number of outcomes from which the share is estimated.
	recentOutcomes = 256
	// A node is steady again after a series of answers that is so unlikely at its share of failures, or after steadyStreak.
	unlikely     = 1e-6
	steadyStreak = 64
	// outageFailures with hardly an answer between them are an outage, and cleanAnswers in a row end one.
	outageFailures = 8
	cleanAnswers   = 3
	// minComebacks is the number of answers after failures that tell faltering from a change of role, in which a few
	// concurrent requests may complete out of order.
	minComebacks = 3
	// A node is erratic if it has had erraticComebacks in its last erraticOutcomes. Faults are too far apart to cause that.
	erraticComebacks = 6
	erraticOutcomes  = 32
	// A node is reliable if it has served at least fewestReliable requests before the faults, and
	// answersPerFailure for each that failed.
	fewestReliable    = 10
	answersPerFailure = 9
)

// A steadiness follows the outcomes of one group of requests at one node. The zero value is steady.
type steadiness struct {
	recent   []outcome     // in the order of completion
	unsteady time.Duration // the first failure after the last steadyStreak, or zero
	streak   int           // of answers

	answers, failures int // from the first answer on
}

// An outcome is that of a request that was invoked at some time.
type outcome struct {
	at     time.Duration
	failed bool
}

func (s *steadiness) note(at time.Duration, request opclass.Request) {
	switch {
	case request.Outcome == opclass.NotServed:
		s.fail(at)
	case showsOnlyPresence(request):
		s.streak++
	default:
		s.streak++
		s.answers++
		s.remember(outcome{at: at})
	}
	if s.streak >= steadyStreak {
		s.unsteady = 0
	}
}

func (s *steadiness) fail(at time.Duration) {
	s.streak = 0
	if s.answers > 0 {
		s.failures++
	}
	s.unsteady = cmp.Or(s.unsteady, at, 1)
	s.remember(outcome{at: at, failed: true})
}

func (s *steadiness) remember(o outcome) {
	s.recent = append(s.recent[max(len(s.recent)+1-recentOutcomes, 0):], o)
}

// since returns the recent outcomes of the requests that were invoked at the given time or later.
func (s *steadiness) since(since time.Duration) outcomes {
	return xslices.Filter(s.recent, func(o outcome) bool { return o.at >= since })
}

// outcomes are in the order of completion.
type outcomes []outcome

func (all outcomes) failures() int {
	return xslices.Count(all, func(o outcome) bool { return o.failed })
}

// comebacks counts the answers that followed a failure.
func (all outcomes) comebacks() (count int) {
	for i := 1; i < len(all); i++ {
		if all[i-1].failed && !all[i].failed {
			count++
		}
	}
	return count
}

func (all outcomes) last(count int) outcomes { return all[max(len(all)-count, 0):] }

// unsteady returns the outcomes from the first answer to the last failure. Those before are an outage that has ended.
func (all outcomes) unsteady() outcomes {
	for len(all) > 0 && all[0].failed {
		all = all[1:]
	}
	for len(all) > 0 && !all[len(all)-1].failed {
		all = all[:len(all)-1]
	}
	return all
}

// failureShare returns the share of the recent requests that fail, or 0 if the node has been steady after the given time.
func (s *steadiness) failureShare(since time.Duration) float64 {
	if s.unsteady == 0 {
		return 0
	}
	beforeStreak := outcomes(s.recent[:max(len(s.recent)-s.streak, 0)])
	if s.streak < cleanAnswers && beforeStreak.last(outageFailures+cleanAnswers-1).failures() >= outageFailures {
		return 1
	}
	unsteady := s.since(since).unsteady()
	if unsteady.failures() < minComebacks-1 {
		return 0
	}
	share := float64(unsteady.failures()) / float64(len(unsteady))
	if math.Pow(1-share, float64(s.streak)) < unlikely {
		return 0
	}
	return share
}

// showsSteadiness reports whether a request counts for or against its node. Some fail by design: a system may lack
// compare-and-set, a request may wait for a lock until it times out, and a shop may have sold out.
func showsSteadiness(o *history.Operation, request opclass.Request) bool {
	switch request.Reply {
	case opclass.Refused:
		refusedByDesign := request.Class != opclass.Reads && opclass.MayRefuse(o.Kind)
		return !request.Conditional && !refusedByDesign
	case opclass.TimedOut:
		return o.Kind != history.Acquire
	}
	return true
}

// showsOnlyPresence reports whether a request got an answer that a replica which cannot write may give too.
func showsOnlyPresence(request opclass.Request) bool {
	comparisonFailed := request.Outcome == opclass.Declined && request.Conditional
	return request.Outcome == opclass.Idle || comparisonFailed
}

func (s *steadiness) isReliable(of Scope) bool {
	fewest := fewestReliable
	if of.Group == Runs { // One run stands for many requests.
		fewest = 1
	}
	return s.answers >= max(fewest, answersPerFailure*s.failures)
}

// Faltering returns the reads, the updates or the runs of a node that served nearly all of them before the faults, has served
// some since the given time, and fails clearly more than before. The node may have become a replica instead, if it fails
// them in a way that a role explains. The node "" stands for the runs of a load at whichever node it used.
func (l *Ledger) Faltering(node string, since time.Duration) (Lapse, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.faltering(node, since)
}

func (l *Ledger) faltering(node string, since time.Duration) (Lapse, bool) {
	for _, scope := range l.steadyScopes(node) {
		e := l.find(scope)
		if !l.roles.isReliable(scope) || e.answered() < since { // To serve none is another lapse.
			continue
		}
		share := e.steadiness.failureShare(since)
		if share < l.roles.failureLimit(scope)*awaitedShare {
			continue
		}
		if share < nearlyAll && l.lostWholeKind(scope, since) { // That has its own rule, which knows of roles.
			continue
		}
		lapse := l.lapse(scope, since)
		recent := e.steadiness.since(since)
		stopped := recent.comebacks() < minComebacks
		mayFollow := l.leaderOnly && node != ""
		mayLeadSomeShards := share < nearlyAll
		if stopped && mayFollow {
			continue
		}
		if (stopped || mayLeadSomeShards) && l.roles.explains(scope, lapse.Last.Reply) {
			continue
		}
		lapse.State = NotServed
		lapse.Falters = e.steadiness.unsteady
		lapse.Intermittent = !stopped
		lapse.Erratic = !stopped && share >= nearlyAll*awaitedShare || recent.last(erraticOutcomes).comebacks() >= erraticComebacks
		return lapse, true
	}
	return Lapse{}, false
}

// lostWholeKind reports whether a node has stopped serving one kind of a group of requests altogether.
func (l *Ledger) lostWholeKind(group Scope, since time.Duration) bool {
	const enough = 10 // failures in a row, which a node that fails only some requests seldom has
	return group.Kind == "" && slices.ContainsFunc(l.kinds, func(kind Scope) bool {
		kind.Node = group.Node
		status := l.find(kind).status(since)
		stopped := status.State == NotServed && status.ServedBefore
		return kind.Group == group.Group && stopped && status.Failures >= enough
	})
}

// steadyScopes returns the scopes of a node that have to be steady.
func (l *Ledger) steadyScopes(node string) (scopes []Scope) {
	for _, kind := range l.kinds {
		if kind.Group == Runs {
			scopes = append(scopes, Scope{node, Runs, kind.Kind})
		}
	}
	if node == "" {
		return scopes
	}
	return append(scopes, Scope{node, Reads, ""}, Scope{node, Updates, ""}, Scope{node, Others, ""})
}
