package mix

import (
	"cmp"
	"slices"
	"time"
)

// A pattern adds faults, and may ask for a load, that suit one class of bugs. Such bugs need several conditions at
// once, which independent choices seldom meet. A pattern adds only the faults that the vocabulary has.
type pattern struct {
	name  string
	needs group // of which the vocabulary must have a word
	add   func(*schedule)
}

func (p pattern) String() string { return p.name }

var (
	// These do without timing of their own, so they suit real time and a fixed interval too. A hunt in real time may have
	// only three seeds, most of which should have outages.
	turns           = option[pattern]{weight: 6, value: pattern{"turns", outages, (*schedule).takeTurns}}
	untimedPatterns = []option[pattern]{
		turns, turns, turns,
		{weight: 1, value: pattern{"unsynced writes", outages, (*schedule).unsyncedWrites}},
		{weight: 1, value: pattern{"failing disks", diskErrors, (*schedule).failingDisks}},
		{weight: 1, value: pattern{"full disks", diskErrors, (*schedule).fullDisks}},
		{weight: 1, value: pattern{"plain load", noFaults, (*schedule).plainLoad}},
	}
	// These need no links.
	localPatterns = []option[pattern]{
		{weight: 12, value: pattern{"unrelated", outages, (*schedule).unrelated}},
		turns,
		{weight: 12, value: pattern{"unsynced writes", outages, (*schedule).unsyncedWrites}},
		{weight: 7, value: pattern{"failing disks", diskErrors, (*schedule).failingDisks}},
		{weight: 6, value: pattern{"full disks", diskErrors, (*schedule).fullDisks}},
		{weight: 2, value: pattern{"plain load", noFaults, (*schedule).plainLoad}},
		{weight: 4, value: pattern{"interrupted steps", triggered, (*schedule).interruptedSteps}},
	}
	patterns = slices.Concat(localPatterns, []option[pattern]{
		{weight: 4, value: pattern{"contested elections", outages, (*schedule).contestedElections}},
		{weight: 5, value: pattern{"elections after restarts", outages, (*schedule).electionsAfterRestarts}},
		{weight: 15, value: pattern{"leader churn", outages, (*schedule).leaderChurn}},
		{weight: 20, value: pattern{"stalling links", outages, (*schedule).stallingLinks}},
		{weight: 5, value: pattern{"held messages", holds, (*schedule).heldMessages}},
		{weight: 9, value: pattern{"broken connections", outages, (*schedule).brokenConnections}},
		{weight: 100, value: pattern{"named steps", namedSteps, (*schedule).interruptedSteps}},
		{weight: 18, value: pattern{"interrupted changes", members, (*schedule).interruptedChanges}},
	})
	// What a node stores at a threshold shows when it restarts, sends that to another node, or serves from it as the leader.
	agedPatterns = []option[pattern]{
		{weight: 5, value: pattern{"only restarts", outages, (*schedule).onlyRestarts}},
		{weight: 3, value: pattern{"unrelated", outages, (*schedule).unrelated}},
		{weight: 3, value: pattern{"broken connections", outages, (*schedule).brokenConnections}},
		{weight: 2, value: pattern{"unsynced writes", outages, (*schedule).unsyncedWrites}},
		{weight: 1, value: pattern{"failing disks", diskErrors, (*schedule).failingDisks}},
	}
)

// A preference is what a pattern asks of the rest of the trial. Zero fields ask nothing.
type preference struct {
	workload       string
	leastRate      float64
	leastDuration  time.Duration
	clientsPerNode int
	fewestNodes    bool // only for patterns whose faults suit any size
	noAdditions    bool
	absence        bool // see planAbsence
	syncTime       time.Duration
	interval       time.Duration
	timeout        time.Duration
}

// syncTimeAt returns the time of a sync at a tempo, given the one that was drawn. The tempo stretches the pattern's syncs
// too, so that as many requests overlap one.
func (p preference) syncTimeAt(tempo float64, drawn time.Duration) time.Duration {
	const longestForManyClients = 5 * ms // or a store that syncs each write alone would answer almost nothing
	preferred := p.syncTime
	if p.clientsPerNode > 0 && drawn > longestForManyClients {
		preferred = ms
	}
	return cmp.Or(min(stretched(preferred, tempo), longestSync), drawn)
}

// plainLoad injects nothing. Faults slow a system down, and so hide what goes wrong when its queues are full.
func (s *schedule) plainLoad() {
	s.prefer = preference{workload: "register", leastRate: saturatingRate, clientsPerNode: manyClients / 2, noAdditions: true}
}

// faultCounts are the numbers of words in the patterns that choose their outages freely.
var faultCounts = []option[int]{{value: 1, weight: 4}, {value: 2, weight: 4}, {value: 3, weight: 2}}

// takeTurns adds outages that take turns at the trial's interval.
func (s *schedule) takeTurns() {
	for range choose(s.random, faultCounts) {
		f := s.choose(outages)
		if f.restarts() && !usually(s.random) {
			f.Length = instant.choose(s.random)
		}
		s.words.add(f)
	}
	s.usesInterval = len(s.words) > 0
	if s.usesInterval && usually(s.random) {
		s.words.add(overlap)
	}
	if !s.untimed && usually(s.random) {
		s.addLatency(linkDelay)
	}
}

// unrelated adds outages that each have their own length and rate, and often one after a log line.
func (s *schedule) unrelated() {
	const mostWords = 3 // or the system would make no progress
	count := choose(s.random, faultCounts)
	for range count {
		f := s.choose(outages)
		length := s.length(f)
		s.words.add(f.timed(length, s.gap(f, length, count)))
	}
	if count < mostWords && usually(s.random) { // the rarer lines appear only after other faults
		s.afterLogLine()
	}
	if usually(s.random) {
		s.addLatency(linkDelay)
	}
}

// interruptedSteps repeats one fault after one log line, on links so slow that the fault can end
// before the protocol's next message arrives.
func (s *schedule) interruptedSteps() {
	f := s.oneOf(partition(anyShape), pause("writer"), kill("all"), powerLoss("writer"), powerLoss("all"))
	if f.isNone() || !s.triggers.available() {
		return
	}
	s.takeTurnsAt(span{150 * ms, 300 * ms})
	if usually(s.random) { // so that the write that follows the line is over before the fault
		s.prefer.syncTime = time.Microsecond
	}
	s.words.add(f.waiting(0, s.triggers.choose(s.random, favoredMoments)))
	if len(s.triggers.moments) == 0 { // a healthy system may log nothing
		disturbance := s.oneOf(kill("leader"), partition("leader"), kill("one"))
		s.repeat(disturbance, timing{length: outage, gap: span{1000 * ms, 2000 * ms}})
	}
	s.words.add(s.oneOf(latency("all")))
	s.words.add(overlap)
}
