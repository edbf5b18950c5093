package mix

import (
	"math/rand/v2"
	"slices"
	"strings"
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
	instant     = span{ms, 30 * ms}         // shorter than any failure detector's timeout
	outage      = span{150 * ms, 1500 * ms} // about as long as an election timeout
	linkDelay   = span{ms, 40 * ms}         // enough to separate protocol steps, too little to cause elections
	faultCounts = []option[int]{{1, 4}, {2, 4}, {3, 2}}
)

// draw chooses a pattern and an addition to it.
func (s *schedule) draw(d *draw) {
	dimension, options, fallback := "pattern", patterns, s.unrelated
	switch {
	case s.untimed:
		options, fallback = untimedPatterns, s.takeTurns
	case s.aged:
		dimension, options = "pattern of an old cluster", agedPatterns
	case s.nodes == 1:
		dimension, options = "pattern of one node", localPatterns
	case s.leaderless:
		options = replicaPatterns
	}
	if len(s.vocabulary[betweenRoles]) > 0 {
		options = s.withRoles(options)
	}
	if s.allowsAbsence && !s.aged && s.nodes != 1 {
		options = s.withAbsence(options)
	}
	s.apply(d, dimension, options)
	if s.prefer.noAdditions {
		return
	}
	if !slices.ContainsFunc(s.words, func(f fault) bool { return f.Delay == 0 }) { // the vocabulary lacks its outages
		s.words, s.prefer = nil, preference{}
		fallback()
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
	s.repeat(s.choose(upgrades), span{}, span{600 * ms, 1500 * ms})
	if check := s.choose(liveness); !check.isNone() && len(s.words) > 0 && deal(d, "liveness", []option[bool]{{false, 3}, {true, 1}}) {
		s.words.add(check)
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

// repeat adds a fault, unless it is none, with a mean length and a mean gap from the given ranges. An empty range of
// lengths leaves that to the nemesis.
func (s *schedule) repeat(f fault, length, gap span) {
	switch {
	case f.isNone():
	case s.untimed:
		s.words.add(f)
		if len(s.words) > 1 {
			s.words.add(overlap)
		}
		s.usesInterval = true
	case length == span{}:
		s.words.add(f.timed(0, s.limited(gap.choose(s.random))))
	default:
		s.words.add(f.timed(length.choose(s.random), s.limited(gap.choose(s.random))))
	}
}

// alternate adds faults that take turns at an interval from the range. Unlike those of repeat, they never overlap, so
// the system recovers from each one.
func (s *schedule) alternate(interval span, each ...fault) {
	for _, f := range each {
		s.words.add(f)
	}
	s.prefer.interval, s.usesInterval = interval.choose(s.random), true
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
	lengths := []option[span]{{instant, 1}, {outage, 9}, {span{outage.high, 4 * time.Second}, 1}} // the last for long timeouts
	if f.restarts() {
		lengths[0].weight = 12
	}
	return choose(s.random, lengths).choose(s.random)
}

// gap returns the mean time between a word's faults, given the number of words. It leaves the
// system time to make progress, without which there is nothing to check.
func (s *schedule) gap(f fault, length time.Duration, words int) time.Duration {
	rest := span{100 * ms, 800 * ms}
	switch {
	case f.hitsQuorum():
		rest = span{500 * ms, 1500 * ms}
	case strings.HasPrefix(f.Shape, "link"): // several cuts at once make arbitrary topologies
		return s.limited(span{length / 3, length}.choose(s.random))
	}
	return s.limited(rounded((length + rest.choose(s.random)) * time.Duration(3+words) / 4))
}

// limited raises a gap so that a word has at most about 500 faults.
func (s *schedule) limited(gap time.Duration) time.Duration {
	return max(gap, 20*ms, rounded(s.duration/500))
}

// choose returns a word of the group that suits the cluster's size, if there is one.
func (s *schedule) choose(g group) fault {
	f := choose(s.random, s.vocabulary.forSize(g, s.nodes)).fault
	if f.restarts() && f.hitsQuorum() && g == outages {
		s.prefer.workload = "set" // in which no later write hides a lost one
	}
	return f
}

// oneOf returns one of the faults that can be injected, if there is one.
func (s *schedule) oneOf(wanted ...fault) fault {
	return choose(s.random, xslices.FilterMap(wanted, func(f fault) (option[fault], bool) {
		return option[fault]{f, 1}, s.vocabulary.has(s.nodes, func(known fault) bool { return known.Family == f.Family && known.Shape == f.Shape })
	}))
}
