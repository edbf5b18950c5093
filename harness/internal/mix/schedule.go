package mix

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// A schedule builds the nemesis expression of one seed.
type schedule struct {
	vocabulary
	triggers triggerSource
	random   *rand.Rand
	nodes    int // zero if unknown
	duration time.Duration

	words        []fault
	usesInterval bool // some words share the trial's interval
	prefer       preference
}

var (
	instant     = span{ms, 30 * ms}         // shorter than any failure detector's timeout
	outage      = span{150 * ms, 1500 * ms} // about as long as an election timeout
	degradation = span{300 * ms, 3000 * ms} // several retransmissions
	linkDelay   = span{ms, 40 * ms}         // enough to separate protocol steps, too little to cause elections
	triggerWait = span{2 * ms, 200 * ms}    // up to a few round trips
	faultCounts = []option[int]{{1, 4}, {2, 4}, {3, 2}}
)

// Percentages of the simulated seeds.
const (
	membershipShare = 14 // of those whose target can change its members
	momentShare     = 50 // of the rest, if the target names its protocol steps
	scenarioShare   = 55 // of the rest
)

// draw chooses the faults. With onlyInterval, the trial's interval decides when faults begin.
func (s *schedule) draw(virtual, onlyInterval bool) {
	switch free := virtual && !onlyInterval; {
	case free && len(s.members) > 0 && percent(s.random, membershipShare):
		s.interruptedChanges()
	case free && len(s.triggers.moments) > 0 && percent(s.random, momentShare):
		s.interruptedSteps()
	case free && percent(s.random, scenarioShare):
		choose(s.random, scenarios)(s)
	}
	if len(s.words) == 0 {
		s.prefer = preference{}
		s.drawUnrelated(virtual, onlyInterval)
	}
	if len(s.upgrades) > 0 && s.usesInterval {
		s.add(named("upgrade"))
	} else if len(s.upgrades) > 0 {
		s.add(named("upgrade").timed(0, s.limited(span{600 * ms, 1500 * ms}.choose(s.random))))
	}
	if len(s.words) > 0 && s.canLiveness && percent(s.random, 25) {
		s.add(liveness)
	}
}

// drawUnrelated adds faults that are chosen independently of each other.
func (s *schedule) drawUnrelated(virtual, onlyInterval bool) {
	triggered := len(s.triggered) > 0 && percent(s.random, s.triggers.share())
	if onlyInterval || !virtual || !triggered && percent(s.random, 45) {
		s.drawShared(virtual, triggered)
	} else {
		s.drawIndependent(triggered)
	}
	if (virtual || triggered) && percent(s.random, 70) {
		s.addLatency(linkDelay)
	}
}

// drawShared adds faults that take turns at the trial's interval.
func (s *schedule) drawShared(virtual, triggered bool) {
	for range choose(s.random, faultCounts) {
		if w, ok := s.choose(s.outages); ok && w.restarts() && percent(s.random, 25) {
			s.add(w.timed(instant.choose(s.random), 0))
		} else if ok {
			s.add(w)
		}
	}
	if triggered {
		if w, ok := s.choose(s.triggered); ok {
			s.add(w.waiting(0, s.triggers.choose(s.random)))
		}
	}
	if w, ok := s.choose(s.degraders); ok && percent(s.random, 50) {
		s.add(w)
	}
	// In real time, a membership change takes many seconds.
	if w, ok := s.choose(s.members); ok && (virtual || s.duration >= longestDuration) && percent(s.random, 30) {
		s.add(w)
	}
	if s.usesInterval = len(s.words) > 0; s.usesInterval && percent(s.random, 70) {
		s.add(overlap)
	}
}

// drawIndependent adds faults that each have their own length and rate.
func (s *schedule) drawIndependent(triggered bool) {
	count := choose(s.random, faultCounts)
	if triggered {
		count = min(count, 2) // the rarer lines appear only after other faults
		for range 1 + s.random.IntN(2) {
			s.addTriggered(s.triggers.choose(s.random))
		}
	}
	for range count {
		if w, ok := s.choose(s.outages); ok {
			length := s.length(w)
			s.add(w.timed(length, s.gap(w, length, count)))
		}
	}
	if w, ok := s.choose(s.degraders); ok && percent(s.random, 40) {
		length := degradation.choose(s.random)
		s.add(w.timed(length, span{length, 2 * length}.choose(s.random)))
	}
	if w, ok := s.choose(s.members); ok && percent(s.random, 12) {
		s.add(w.timed(0, span{200 * ms, 1500 * ms}.choose(s.random)))
	}
}

func (s *schedule) addTriggered(trigger string) {
	w, ok := s.choose(s.triggered)
	if !ok {
		return
	}
	w = w.timed(s.length(w), s.limited(span{100 * ms, 1000 * ms}.choose(s.random)))
	if percent(s.random, 60) {
		w.after = triggerWait.choose(s.random)
	}
	s.add(w.waiting(w.after, trigger))
}

// length returns the mean length of a word's faults.
func (s *schedule) length(w fault) time.Duration {
	share := 8
	if w.restarts() {
		share = 55
	}
	if percent(s.random, share) {
		return instant.choose(s.random)
	}
	if s.duration >= 10*time.Second && percent(s.random, 30) { // for systems with long timeouts
		return span{outage.high, 4 * time.Second}.choose(s.random)
	}
	return outage.choose(s.random)
}

// gap returns the mean time between a word's faults, given the number of words. It leaves the
// system time to make progress, without which there is nothing to check.
func (s *schedule) gap(w fault, length time.Duration, words int) time.Duration {
	rest := span{100 * ms, 800 * ms}
	switch {
	case w.hitsQuorum():
		rest = span{500 * ms, 1500 * ms}
	case strings.HasPrefix(w.shape, "link"): // several cuts at once make arbitrary topologies
		return s.limited(span{length / 3, length}.choose(s.random))
	}
	return s.limited(rounded((length + rest.choose(s.random)) * time.Duration(3+words) / 4))
}

// limited raises a gap so that a word has at most about 500 faults.
func (s *schedule) limited(gap time.Duration) time.Duration {
	return max(gap, 20*ms, rounded(s.duration/500))
}

// choose returns a word that suits the cluster's size, if there is one.
func (s *schedule) choose(words []option[word]) (fault, bool) {
	w := choose(s.random, slices.DeleteFunc(slices.Clone(words), func(w option[word]) bool { return s.nodes != 0 && w.value.nodes > s.nodes }))
	if w.restarts() && w.hitsQuorum() {
		s.prefer.workload = "set" // in which no later write hides a lost one
	}
	return w.fault, !w.isNone()
}

// add adds a fault, unless it is none or has been added.
func (s *schedule) add(f fault) {
	if !f.isNone() && !slices.Contains(s.words, f) {
		s.words = append(s.words, f)
	}
}
