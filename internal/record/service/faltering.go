package service

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/opclass"
)

// A node falters if it fails most of its reads, or of its updates, and serves a few. One answer must not count as its
// recovery, so the ledger keeps a score that each answer raises and each failure lowers. The score drifts upwards if the
// node serves more than a third.
const (
	answerScore = 2
	// A steady node has at most steadyScore, and begins to falter at zero.
	steadyScore = 8
	// A faltering node is steady again at recoveredScore. At nine failures in ten, about one request in a million gets there.
	recoveredScore = 16
	steadyStreak   = recoveredScore / answerScore
	// cleanAnswers in a row are enough for a node that has not failed since it first answered again.
	cleanAnswers = 3
	// minComebacks is the number of answers after failures that tell faltering from a change of role, in which a few
	// concurrent requests may complete out of order.
	minComebacks = 3
	// stoppedAfter failures in a row show that a node has stopped serving altogether.
	stoppedAfter = 300
	// A node is reliable if it has served at least fewestReliable requests before the faults, and
	// answersPerFailure for each that failed.
	fewestReliable    = 10
	answersPerFailure = 9
)

// A steadiness follows the outcomes of one group of requests at one node. The zero value is steady.
type steadiness struct {
	deficit   int             // by which a steady node's score is below steadyScore
	falters   time.Duration   // since when, or zero
	score     int             // of a faltering node
	streak    int             // of answers
	comebacks []time.Duration // the last answers that followed a failure

	answers, failures int // from the first answer on
}

func (s *steadiness) note(at time.Duration, request opclass.Request) {
	switch {
	case request.Outcome == opclass.NotServed:
		s.fail(at)
	case showsOnlyPresence(request):
		s.streak++
	default:
		s.answer(at)
	}
	if s.score >= recoveredScore || s.streak >= steadyStreak {
		s.falters = 0
		s.score = 0
		s.deficit = 0
	}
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

func (s *steadiness) answer(at time.Duration) {
	if s.streak == 0 {
		s.comebacks = append(s.comebacks, at)
		s.comebacks = s.comebacks[max(len(s.comebacks)-minComebacks, 0):]
	}
	s.streak++
	s.answers++
	if s.falters > 0 {
		s.score += answerScore
	} else {
		s.deficit = max(s.deficit-answerScore, 0)
	}
}

func (s *steadiness) fail(at time.Duration) {
	s.streak = 0
	if s.answers > 0 {
		s.failures++
	}
	if s.falters > 0 {
		s.score = max(s.score-1, 0)
		return
	}
	s.deficit++
	if s.deficit >= steadyScore {
		s.falters = max(at, 1)
	}
}

func (s *steadiness) isReliable(of Scope) bool {
	fewest := fewestReliable
	if of.Group == Runs { // One run stands for many requests.
		fewest = 1
	}
	return s.answers >= max(fewest, answersPerFailure*s.failures)
}

func (s *steadiness) comebacksSince(since time.Duration) int {
	return xslices.Count(s.comebacks, func(at time.Duration) bool { return at >= since })
}

// Faltering returns the reads, the updates or the runs of a node that served nearly all of them before the faults, has served
// some since the given time, and fails most. The node may have become a replica instead, if it now serves none in a way that
// a role explains. The node "" stands for the runs of a load at whichever node it used.
func (l *Ledger) Faltering(node string, since time.Duration) (Lapse, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.faltering(node, since)
}

func (l *Ledger) faltering(node string, since time.Duration) (Lapse, bool) {
	for _, scope := range l.steadyScopes(node) {
		e := l.find(scope)
		if !l.roles.isReliable(scope) || e.steadiness.falters == 0 {
			continue
		}
		if e.answered() < since { // To serve none is another lapse.
			continue
		}
		comebacks := e.steadiness.comebacksSince(max(since, e.steadiness.falters))
		if comebacks <= 1 && e.steadiness.streak >= cleanAnswers { // An outage has ended.
			continue
		}
		lapse := l.lapse(scope, since)
		stopped := comebacks < minComebacks || len(e.failures) >= stoppedAfter
		mayFollow := l.leaderOnly && node != ""
		if stopped && (mayFollow || l.roles.explains(scope, lapse.Last.Reply)) {
			continue
		}
		lapse.State = NotServed
		lapse.Falters = e.steadiness.falters
		lapse.Intermittent = comebacks >= minComebacks
		return lapse, true
	}
	return Lapse{}, false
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
