package mix

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A schedule builds the nemesis expression of one seed. Its durations suit election timeouts of about 250 ms; see drawTempo.
type schedule struct {
	vocabulary    vocabulary
	triggers      triggerSource
	random        *rand.Rand
	nodes         int // zero if unknown
	duration      time.Duration
	untimed       bool // all words share the trial's interval
	aged          bool
	knowsLeader   bool
	leaderless    bool           // its replicas accept updates on their own, and merge them
	ordersByClock bool           // every clock error excuses some lost writes
	fixedTiming   bool           // the user has set the interval
	elects        bool           // see mayElect
	tested        []cluster.Node // see testedNodes
	serves        func(workload string) bool
	allowsAbsence bool // see longAbsence

	words        faults
	usesInterval bool // some words do
	prefer       preference
}

var (
	instant    = span{ms, 30 * ms}                  // shorter than any failure detector's timeout
	outage     = span{150 * ms, 1500 * ms}          // about as long as an election timeout
	linkDelay  = span{ms, 40 * ms}                  // enough to separate protocol steps, too little to cause elections
	longOutage = span{outage.high, 4 * time.Second} // for systems with long timeouts
)

// A timing has the ranges of a word's mean length and mean gap. Without a length, it leaves that to the nemesis.
type timing struct{ length, gap span }

// draw chooses a pattern and an addition to it.
func (s *schedule) draw(d *draw) {
	dimension, options := s.patterns()
	s.apply(d, dimension, options)
	if s.prefer.noAdditions {
		return
	}
	if xslices.Count(s.words, fault.isLinkDelay) == len(s.words) { // the vocabulary lacks the pattern's outages
		s.startOver()
	}
	s.apply(d, "addition", additions)
	if s.ordersByClock {
		s.apply(d, "clocks", smallClockAdditions)
	} else {
		s.apply(d, "clocks", clockAdditions)
	}
	if s.aged && either(s.random) {
		s.restart()
	}
	s.repeat(s.choose(upgrades), timing{gap: span{600 * ms, 1500 * ms}})
	check := s.choose(liveness)
	if !check.isNone() && len(s.words) > 0 && deal(d, "liveness", aQuarterOfSeeds) {
		s.words.add(check)
	}
}

// patterns returns those that suit the trial, and the dimension in which they are dealt.
func (s *schedule) patterns() (dimension string, options []option[pattern]) {
	dimension = "pattern"
	switch {
	case s.untimed:
		options = untimedPatterns
	case s.aged:
		dimension = "pattern of an old cluster"
		options = agedPatterns
	case s.nodes == 1:
		dimension = "pattern of one node"
		options = localPatterns
	case s.leaderless:
		options = replicaPatterns
	default:
		options = patterns
	}
	if len(s.vocabulary[betweenRoles]) > 0 {
		options = s.withRoles(options)
	}
	if s.allowsAbsence && !s.aged && s.nodes != 1 {
		options = s.withAbsence(options)
	}
	return dimension, options
}

// startOver replaces the pattern with one that takes whichever outages there are.
func (s *schedule) startOver() {
	s.words = nil
	s.prefer = preference{}
	if s.untimed {
		s.takeTurns()
	} else {
		s.unrelated()
	}
}

// apply applies one of the patterns that the vocabulary can serve. Those whose faults have never reached the system,
// such as clock faults if no node reads its clock, get the least share. Another workload may yet change that.
func (s *schedule) apply(d *draw, dimension string, options []option[pattern]) {
	reaches := func(w option[word]) bool { return !d.learned.unreachable[w.value.Family] }
	options = xslices.FilterMap(options, func(p option[pattern]) (option[pattern], bool) {
		words := s.vocabulary[p.value.needs]
		if !slices.ContainsFunc(words, reaches) {
			p.weight = 0
		}
		return p, len(words) > 0
	})
	if p := deal(d, dimension, options); p.add != nil {
		p.add(s)
	}
}

// repeat adds a fault, unless it is none.
func (s *schedule) repeat(f fault, t timing) {
	if f.isNone() {
		return
	}
	if s.untimed {
		s.words.add(f)
		if len(s.words) > 1 {
			s.words.add(overlap)
		}
		s.usesInterval = true
		return
	}
	var length time.Duration
	if t.length != (span{}) {
		length = t.length.choose(s.random)
	}
	s.words.add(f.timed(length, s.limited(t.gap.choose(s.random))))
}

// alternate adds faults that take turns at an interval from the range. Unlike those of repeat, they never overlap, so
// the system recovers from each one.
func (s *schedule) alternate(interval span, each ...fault) {
	for _, f := range each {
		s.words.add(f)
	}
	s.takeTurnsAt(interval)
}

// takeTurnsAt gives the words without a rate of their own an interval from the range.
func (s *schedule) takeTurnsAt(interval span) {
	s.prefer.interval = interval.choose(s.random)
	s.usesInterval = true
}

// addLatency delays all links for the whole phase, if it can, and returns the delay or 1 ms. Without latency,
// a protocol step is over before a fault can interrupt it.
func (s *schedule) addLatency(delays span) time.Duration {
	f := s.oneOf(latency("all"))
	if f.isNone() {
		return ms
	}
	f.Delay = delays.choose(s.random)
	s.words.add(f.lasting())
	return f.Delay
}

// length returns the mean length of a word's faults.
func (s *schedule) length(f fault) time.Duration {
	instantWeight := 1
	if f.restarts() { // which costs a node its memory, however short it is
		instantWeight = 12
	}
	lengths := choose(s.random, []option[span]{
		{value: instant, weight: instantWeight},
		{value: outage, weight: 9},
		{value: longOutage, weight: 1},
	})
	return lengths.choose(s.random)
}

// gap returns the mean time between a word's faults, given the number of words. It leaves the
// system time to make progress, without which there is nothing to check.
func (s *schedule) gap(f fault, length time.Duration, words int) time.Duration {
	rest := span{100 * ms, 800 * ms}
	switch {
	case f.hitsQuorum():
		rest = span{500 * ms, 1500 * ms}
	case f.hitsOneLink(): // several cuts at once make arbitrary topologies
		return s.limited(span{length / 3, length}.choose(s.random))
	}
	alone := length + rest.choose(s.random)
	quarters := time.Duration(4 + words - 1) // Each further word lengthens the gap by a quarter.
	return s.limited(rounded(alone * quarters / 4))
}

// limited raises a gap so that a word's faults do not take most of the trial's CPU time.
func (s *schedule) limited(gap time.Duration) time.Duration {
	const (
		shortestGap = 20 * ms
		mostFaults  = 500
	)
	return max(gap, shortestGap, rounded(s.duration/mostFaults))
}

// choose returns a word of the group that suits the cluster's size, if there is one.
func (s *schedule) choose(g group) fault {
	f := choose(s.random, s.vocabulary.forSize(g, s.nodes)).fault
	if f.restarts() && f.hitsQuorum() && g == outages {
		s.prefer.workload = "set" // in which no later write hides a lost one
	}
	return f
}

// oneOf returns one of the faults that can be injected, if there is one. One that is listed twice is twice as likely.
func (s *schedule) oneOf(wanted ...fault) fault {
	var options []option[fault]
	for _, f := range wanted {
		inAnyMode := func(known fault) bool { return known.Family == f.Family && known.Shape == f.Shape }
		if s.vocabulary.has(s.nodes, inAnyMode) {
			options = append(options, option[fault]{value: f, weight: 1})
		}
	}
	return choose(s.random, options)
}
