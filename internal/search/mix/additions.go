package mix

import (
	"time"

	"github.com/rashomon-io/rashomon/internal/node/sites"
)

var (
	// additions run beside a pattern, so that each family meets each class of bugs.
	additions = []option[pattern]{
		{weight: 14, value: pattern{"none", outages, func(*schedule) {}}},
		{weight: 3, value: pattern{"held message", holds, (*schedule).holdMessage}},
		{weight: 2, value: pattern{"degradation", degraders, (*schedule).degrade}},
		{weight: 2, value: pattern{"restart", outages, (*schedule).restart}},
		{weight: 3, value: pattern{"log line", triggered, (*schedule).afterLogLine}},
		{weight: 2, value: pattern{"maintenance", maintenance, (*schedule).maintain}},
		{weight: 10, value: pattern{"own operations", operations, (*schedule).maintain}},
		{weight: 1, value: pattern{"members", members, (*schedule).changeMembers}},
	}
	// A wrong clock seldom does harm alone, and takes no time from other faults.
	clockAdditions = []option[pattern]{
		{weight: 2, value: pattern{"none", outages, func(*schedule) {}}},
		{weight: 3, value: pattern{"skewed", clocks, (*schedule).skewClocks}},
	}
)

// afterLogLine adds an outage that waits for a log line.
func (s *schedule) afterLogLine() {
	f := s.choose(triggered)
	if !s.triggers.available() {
		return
	}
	length := s.length(f)
	var wait time.Duration
	if !s.untimed && either(s.random) {
		wait = span{2 * ms, 200 * ms}.choose(s.random) // up to a few round trips
	}
	f = f.waiting(wait, s.triggers.choose(s.random, usualMoments))
	s.repeat(f, timing{length: span{length, length}, gap: span{100 * ms, 1000 * ms}})
}

// skewClocks changes clocks several times during an election.
func (s *schedule) skewClocks() {
	s.repeat(s.choose(clocks), timing{length: span{200 * ms, 1000 * ms}, gap: span{100 * ms, 400 * ms}})
}

// holdMessage stalls or cuts single connections. Messages of elections are rare, so it usually passes over busy ones.
func (s *schedule) holdMessage() {
	const mostWrites = 6 // so that the hold can reach the later messages of an exchange
	f := s.choose(holds)
	f.Writes = 1 + s.random.IntN(mostWrites)
	if usually(s.random) {
		f.Quiet = span{60 * ms, 250 * ms}.choose(s.random)
	}
	t := timing{gap: span{100 * ms, 600 * ms}}
	switch {
	case f.Mode == sites.Cut: // which is over at once
	case s.knowsLeader && !usually(s.random): // The message arrives just after the next election.
		t.length = span{1000 * ms, 3000 * ms}
		f.Failover = span{10 * ms, 300 * ms}.choose(s.random)
	default:
		t.length = span{200 * ms, 1200 * ms}
	}
	s.repeat(f, t)
}

// degrade slows the system down for several retransmissions.
func (s *schedule) degrade() {
	s.repeat(s.choose(degraders), timing{length: span{300 * ms, 2000 * ms}, gap: span{1000 * ms, 3000 * ms}})
}

// restart makes nodes recover from whatever the other faults have left on their disks.
func (s *schedule) restart() {
	f := s.oneOf(kill("one"), kill("all"), powerLoss("one"), powerLoss("all"), powerLoss("all"))
	s.repeat(f, timing{length: instant, gap: span{1000 * ms, 2500 * ms}})
}

// maintain adds one or two kinds of maintenance, of which at most one stops nodes.
func (s *schedule) maintain() {
	for range oneOrTwo(s.random) {
		switch f := s.choose(maintenance); {
		case !f.isGraceful():
			s.repeat(f, timing{gap: span{150 * ms, 1500 * ms}})
		case !s.words.has(fault.isGraceful):
			s.repeat(f, timing{length: span{10 * ms, 600 * ms}, gap: span{1500 * ms, 4000 * ms}})
		}
	}
}

func (s *schedule) changeMembers() {
	if !s.untimed || s.duration >= longestDuration { // In real time, a change takes many seconds.
		s.repeat(s.choose(members), timing{gap: span{200 * ms, 1500 * ms}})
	}
}
