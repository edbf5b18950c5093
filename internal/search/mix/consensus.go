package mix

import (
	"time"

	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// These patterns look for bugs in elections, replication and changes of the members.

// contestedElections makes several nodes campaign at once while one voter restarts again and again.
func (s *schedule) contestedElections() {
	election := s.oneOf(partition("isolated"), partition("isolated"), pause("all"), partition("leader"), partition("link"))
	s.repeat(election, timing{length: span{400 * ms, 900 * ms}, gap: span{700 * ms, 1400 * ms}})
	restart := s.oneOf(kill(anyShape), kill(anyShape), powerLoss(anyShape))
	if s.nodes > 0 {
		restart.Shape = faulttext.Nodes(s.tested[s.random.IntN(len(s.tested))])
		s.repeat(restart, timing{length: span{ms, 3 * ms}, gap: span{50 * ms, 300 * ms}})
	}
	if either(s.random) {
		badLink := s.oneOf(partition("link"), partition("link-one-way"), latency("one"))
		s.repeat(badLink, timing{length: outage, gap: span{400 * ms, 1000 * ms}})
	}
	s.addLatency(span{8 * ms, 70 * ms})
}

// electionsAfterRestarts follows each restart with a burst of elections, in which the node must vote or lead with
// only what it has stored.
func (s *schedule) electionsAfterRestarts() {
	s.prefer = preference{fewestNodes: true}
	restart := s.oneOf(kill("one"), kill("leader"), kill("majority"), powerLoss("one"), powerLoss("majority"))
	s.repeat(restart, timing{length: instant, gap: span{400 * ms, 1200 * ms}})
	atOnce, afterAnElection := span{ms, 100 * ms}, span{300 * ms, 900 * ms}
	for _, wait := range []span{atOnce, afterAnElection} {
		f := s.oneOf(partition("leader"), partition("leader"), pause("leader"), partition("leader-mute"), partition("link"))
		if s.triggers.started != "" {
			f = f.waiting(wait.choose(s.random), s.triggers.started)
		}
		s.repeat(f, timing{length: span{250 * ms, 600 * ms}, gap: span{400 * ms, 900 * ms}})
	}
	s.addLatency(linkDelay)
}

// leaderChurn isolates every new leader, at once or while it repairs its followers' logs. In a small
// cluster the same nodes lead in turn, each with a log that no other node has. A reset discards what the leader has
// sent, whereas a silent cut would deliver it later.
func (s *schedule) leaderChurn() {
	const (
		restartGap = 3 * time.Second // after which a cut starts the chain again, if it has ended
		// A repair takes some round trips, so the longest wait after an election is this many delays of a link.
		leastDelays, mostDelays = 8, 17
	)
	s.prefer = preference{
		leastRate:     choose(s.random, []option[float64]{{value: busyRate, weight: 2}, {value: 0, weight: 1}}),
		leastDuration: manyElections,
		fewestNodes:   true,
		timeout:       usualTimeout,
	}
	delays := choose(s.random, []option[span]{
		{weight: 2, value: span{15 * ms, 45 * ms}},
		{weight: 1, value: span{2 * ms, 15 * ms}},
	})
	delay := s.addLatency(delays)
	length := span{500 * ms, 1100 * ms}.choose(s.random)
	s.words.add(s.oneOf(partition("leader").in(reset)).timed(length, restartGap))

	line := s.triggers.election(s.random)
	if line == "" { // the fault waits until the target names a leader
		s.words.add(s.oneOf(partition("leader").in(reset)).timed(length, length/2))
		return
	}
	cut := s.oneOf(partition("writer").in(reset)).timed(length, s.limited(0))
	wait := delay * time.Duration(leastDelays+s.random.IntN(mostDelays-leastDelays+1))
	s.words.add(cut.waiting(wait, line))
}

// stallingLinks keeps holding back each direction of each link by itself, for about an election timeout. That is the
// network which consensus protocols assume: a message may arrive after any that was sent on another link.
func (s *schedule) stallingLinks() {
	s.prefer = preference{fewestNodes: true, leastRate: steadyRate, leastDuration: manyElections, timeout: patientTimeout}
	hold := s.oneOf(partition("link-one-way").in(silent))
	s.repeat(hold, timing{length: span{350 * ms, 700 * ms}, gap: span{70 * ms, 250 * ms}})
}

// heldMessages causes elections, and lets single messages of one arrive during a later one. A cut link keeps a node
// that acts on such a message from being corrected at once.
func (s *schedule) heldMessages() {
	const holdWords = 3 // because each seldom catches a message that matters
	s.prefer = preference{fewestNodes: usually(s.random)}
	election := s.oneOf(partition("leader"), partition("isolated"), pause("leader"), kill("leader"), kill("one"))
	s.repeat(election, timing{length: span{50 * ms, 700 * ms}, gap: span{500 * ms, 1200 * ms}})
	for range holdWords {
		s.holdMessage()
	}
	if usually(s.random) {
		cut := s.oneOf(partition("link"), partition("link"), partition("link-one-way"))
		s.repeat(cut, timing{length: span{700 * ms, 2500 * ms}, gap: span{1000 * ms, 2500 * ms}})
	}
}

// brokenConnections resets connections while requests and replies are in flight, so that senders
// repeat what has arrived and transfers end halfway. Clients wait for the outcome of those retries.
func (s *schedule) brokenConnections() {
	s.prefer = preference{leastRate: busyRate, clientsPerNode: manyClients, timeout: patientTimeout}
	resets := s.oneOf(partition("link").in(reset), partition("link").in(reset), partition("one").in(reset))
	s.repeat(resets, timing{length: span{ms, 5 * ms}, gap: span{20 * ms, 150 * ms}})
	silence := s.oneOf(partition("leader-deaf"), partition("leader-deaf"), kill("leader"), kill("follower"), kill("one"))
	s.repeat(silence, timing{length: span{300 * ms, 900 * ms}, gap: span{700 * ms, 1500 * ms}})
	s.addLatency(span{5 * ms, 50 * ms})
}

// interruptedChanges changes the members while leaders come and go.
func (s *schedule) interruptedChanges() {
	if twoInFive := s.random.IntN(5) < 2; twoInFive {
		s.changeDuringOutage()
		return
	}
	for range oneOrTwo(s.random) {
		s.repeat(s.choose(members), timing{gap: span{150 * ms, 800 * ms}})
	}
	election := s.oneOf(partition(anyShape), partition(anyShape), partition("leader"), partition("leader-minority"))
	s.repeat(election, timing{length: span{200 * ms, 1200 * ms}, gap: span{300 * ms, 1200 * ms}})
	if either(s.random) {
		lag := s.oneOf(kill("one"), partition("follower"), partition("link"))
		s.repeat(lag, timing{length: outage, gap: span{600 * ms, 1500 * ms}})
	}
	s.addLatency(linkDelay)
}

// changeDuringOutage requests one change, which no later one can repair, at the moment when the
// leader loses its quorum or a follower begins to fall behind. Faults that last the whole phase begin together.
func (s *schedule) changeDuringOutage() {
	outage := s.oneOf(partition("leader"), partition("leader-minority"))
	change := s.oneOf(
		membership("grow-two"), membership("grow-two"), membership("shrink-two"),
		membership("try-grow"), membership("try-shrink"), membership(anyShape),
	)
	if !usually(s.random) {
		s.prefer.leastRate = busyRate
		outage = s.oneOf(partition("follower"), kill("follower"))
		change = s.oneOf(membership("grow"), membership("swap"), membership(anyShape))
	}
	s.words.add(outage.lasting())
	s.words.add(change.lasting())
	if either(s.random) {
		s.addLatency(linkDelay)
	}
}
