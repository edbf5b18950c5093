package mix

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/record/faulttext"
	"github.com/rashomon-io/rashomon/internal/world/sites"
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
	turns           = option[pattern]{pattern{"turns", outages, (*schedule).takeTurns}, 6}
	untimedPatterns = []option[pattern]{
		turns, turns, turns,
		{pattern{"unsynced writes", outages, (*schedule).unsyncedWrites}, 1},
		{pattern{"failing disks", diskErrors, (*schedule).failingDisks}, 1},
		{pattern{"full disks", diskErrors, (*schedule).fullDisks}, 1},
		{pattern{"plain load", noFaults, (*schedule).plainLoad}, 1},
	}
	// These need no links.
	localPatterns = []option[pattern]{
		{pattern{"unrelated", outages, (*schedule).unrelated}, 12},
		turns,
		{pattern{"unsynced writes", outages, (*schedule).unsyncedWrites}, 12},
		{pattern{"failing disks", diskErrors, (*schedule).failingDisks}, 7},
		{pattern{"full disks", diskErrors, (*schedule).fullDisks}, 6},
		{pattern{"plain load", noFaults, (*schedule).plainLoad}, 2},
		{pattern{"interrupted steps", triggered, (*schedule).interruptedSteps}, 4},
	}
	patterns = slices.Concat(localPatterns, []option[pattern]{
		{pattern{"contested elections", outages, (*schedule).contestedElections}, 4},
		{pattern{"elections after restarts", outages, (*schedule).electionsAfterRestarts}, 5},
		{pattern{"leader churn", outages, (*schedule).leaderChurn}, 15},
		{pattern{"stale leaders", outages, (*schedule).staleLeaders}, 10},
		{pattern{"lagging followers", outages, (*schedule).laggingFollowers}, 9},
		{pattern{"asynchronous links", outages, (*schedule).asynchronousLinks}, 9},
		{pattern{"held messages", holds, (*schedule).heldMessages}, 5},
		{pattern{"broken connections", outages, (*schedule).brokenConnections}, 9},
		{pattern{"named steps", namedSteps, (*schedule).interruptedSteps}, 100},
		{pattern{"interrupted changes", members, (*schedule).interruptedChanges}, 18},
	})
	// What a node stores at a threshold shows when it restarts, sends that to another node, or serves from it as the leader.
	agedPatterns = []option[pattern]{
		{pattern{"only restarts", outages, (*schedule).onlyRestarts}, 5},
		{pattern{"unrelated", outages, (*schedule).unrelated}, 3},
		{pattern{"lagging followers", outages, (*schedule).laggingFollowers}, 3},
		{pattern{"broken connections", outages, (*schedule).brokenConnections}, 3},
		{pattern{"stale leaders", outages, (*schedule).staleLeaders}, 2},
		{pattern{"unsynced writes", outages, (*schedule).unsyncedWrites}, 2},
		{pattern{"failing disks", diskErrors, (*schedule).failingDisks}, 1},
	}
	// additions run beside a pattern, so that each family meets each class of bugs.
	additions = []option[pattern]{
		{pattern{"none", outages, func(*schedule) {}}, 14},
		{pattern{"held message", holds, (*schedule).holdMessage}, 3},
		{pattern{"degradation", degraders, (*schedule).degrade}, 2},
		{pattern{"restart", outages, (*schedule).restart}, 2},
		{pattern{"log line", triggered, (*schedule).afterLogLine}, 3},
		{pattern{"maintenance", maintenance, (*schedule).maintain}, 2},
		{pattern{"own operations", operations, (*schedule).maintain}, 10},
		{pattern{"members", members, (*schedule).changeMembers}, 1},
	}
	// A wrong clock seldom does harm alone, and takes no time from other faults.
	clockAdditions = []option[pattern]{{pattern{"none", outages, func(*schedule) {}}, 2}, {pattern{"skewed", clocks, (*schedule).skewClocks}, 3}}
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

// plainLoad injects nothing. Faults slow a system down, and so hide what goes wrong when its queues are full.
func (s *schedule) plainLoad() {
	s.prefer = preference{workload: "register", leastRate: 1000, clientsPerNode: 6, noAdditions: true}
}

// onlyRestarts has no other faults, because those may repair what a node has stored before it reads that again.
func (s *schedule) onlyRestarts() {
	s.repeat(s.oneOf(powerLoss("all"), powerLoss("all"), powerLoss("all"), kill("all")), instant, span{1000 * ms, 2000 * ms})
	s.prefer.noAdditions = len(s.words) > 0
}

// unsyncedWrites cuts the power while syncs are slower than the network, so that an acknowledgment can arrive before
// the write that it reports is durable. In a set, no later write hides a lost one. A register has more reads, which
// may see what is not durable.
func (s *schedule) unsyncedWrites() {
	s.prefer = preference{workload: choose(s.random, []option[string]{{"set", 2}, {"register", 1}}), leastRate: 150, syncTime: span{5 * ms, 40 * ms}.choose(s.random)}
	s.repeat(s.oneOf(powerLoss("all"), powerLoss("all"), powerLoss("all"), powerLoss("majority"), powerLoss("one")), span{ms, 200 * ms}, span{400 * ms, 1000 * ms})
	if either(s.random) {
		s.repeat(s.oneOf(slowDisk(anyShape), partition("follower"), powerLoss("one")), outage, span{500 * ms, 1500 * ms})
	}
}

// failingDisks fails calls under load. A node may exit on a disk error, which would hide a crash that another fault has
// caused, so other patterns have none.
func (s *schedule) failingDisks() {
	s.prefer = preference{workload: "set", leastRate: 150}
	s.repeat(s.onAllDisks(s.oneOf(eio("one").in("sync-errors"), eio("one").in("sync-errors"), eio("one"))), span{100 * ms, 450 * ms}, span{900 * ms, 1600 * ms})
}

// fullDisks needs many writes, because nothing fails before a file has filled its last block.
func (s *schedule) fullDisks() {
	s.prefer = preference{workload: "set", leastRate: 400}
	s.repeat(s.onAllDisks(s.oneOf(enospc("one"))), span{1000 * ms, 2000 * ms}, span{2000 * ms, 2500 * ms})
}

// onAllDisks usually extends a disk error to all nodes, because replication hides what one has lost. It loses nothing
// that was synced, so a correct system survives that.
func (s *schedule) onAllDisks(f fault) fault {
	if s.nodes > 0 && usually(s.random) {
		f.Shape = faulttext.Nodes(s.tested...)
	}
	return f
}

// contestedElections makes several nodes campaign at once while one voter restarts again and again.
func (s *schedule) contestedElections() {
	s.repeat(s.oneOf(partition("isolated"), partition("isolated"), pause("all"), partition("leader"), partition("link")), span{400 * ms, 900 * ms}, span{700 * ms, 1400 * ms})
	if f := s.oneOf(kill(anyShape), kill(anyShape), powerLoss(anyShape)); s.nodes > 0 {
		f.Shape = s.tested[s.random.IntN(len(s.tested))]
		s.repeat(f, span{ms, 3 * ms}, span{50 * ms, 300 * ms})
	}
	if either(s.random) {
		s.repeat(s.oneOf(partition("link"), partition("link-one-way"), latency("one")), outage, span{400 * ms, 1000 * ms})
	}
	s.addLatency(span{8 * ms, 70 * ms})
}

// electionsAfterRestarts follows each restart with a burst of elections, in which the node must vote or lead with
// only what it has stored.
func (s *schedule) electionsAfterRestarts() {
	s.prefer = preference{fewestNodes: true}
	s.repeat(s.oneOf(kill("one"), kill("leader"), kill("majority"), powerLoss("one"), powerLoss("majority")), instant, span{400 * ms, 1200 * ms})
	for _, wait := range []span{{ms, 100 * ms}, {300 * ms, 900 * ms}} {
		f := s.oneOf(partition("leader"), partition("leader"), pause("leader"), partition("leader-mute"), partition("link"))
		if s.triggers.started != "" {
			f = f.waiting(wait.choose(s.random), s.triggers.started)
		}
		s.repeat(f, span{250 * ms, 600 * ms}, span{400 * ms, 900 * ms})
	}
	s.addLatency(linkDelay)
}

// leaderChurn isolates every new leader, at once or while it repairs its followers' logs. In a small
// cluster the same nodes lead in turn, each with a log that no other node has. A reset discards what the leader has
// sent, whereas a silent cut would deliver it later.
func (s *schedule) leaderChurn() {
	s.prefer = preference{leastRate: choose(s.random, []option[float64]{{150, 2}, {0, 1}}), fewestNodes: true, timeout: usualTimeout, leastDuration: manyElections}
	delay, length := s.addLatency(choose(s.random, []option[span]{{span{15 * ms, 45 * ms}, 2}, {span{2 * ms, 15 * ms}, 1}})), span{500 * ms, 1100 * ms}.choose(s.random)
	s.words.add(s.oneOf(partition("leader").in("reset")).timed(length, 3*time.Second))
	if line := s.triggers.election(s.random); line != "" {
		s.words.add(s.oneOf(partition("writer").in("reset")).timed(length, s.limited(0)).waiting(delay*time.Duration(8+s.random.IntN(10)), line))
	} else { // the fault waits until the target names a leader
		s.words.add(s.oneOf(partition("leader").in("reset")).timed(length, length/2))
	}
}

// staleLeaders replaces the leader under many reads, which reach both the old and the new one.
func (s *schedule) staleLeaders() {
	s.prefer = preference{workload: "register", leastRate: 150, clientsPerNode: 12}
	s.alternate(span{600 * ms, 1100 * ms}, s.oneOf(partition("leader"), partition("leader"), partition("leader-minority")), s.oneOf(partition("leader"), partition("leader-deaf"), pause("leader"), pause("leader")))
	if !usually(s.random) { // a new leader commits late if its quorum has a lagging follower
		s.repeat(s.oneOf(pause("leader"), partition("follower"), kill("follower"), kill("leader"), partition("link"), latency("one")), span{200 * ms, 800 * ms}, span{500 * ms, 1200 * ms})
	}
	if either(s.random) {
		s.addLatency(span{3 * ms, 40 * ms})
	}
}

// laggingFollowers lets a node fall behind, and then disturbs the transfer that brings it up to date.
func (s *schedule) laggingFollowers() {
	s.prefer = preference{leastRate: 150}
	s.repeat(s.oneOf(partition("follower"), kill("follower"), partition("one"), pause("one")), span{400 * ms, 1500 * ms}, span{700 * ms, 1500 * ms})
	s.repeat(s.oneOf(partition("link").in("reset"), partition("one").in("reset"), kill("follower"), kill("one"), powerLoss("one")), instant, span{60 * ms, 400 * ms})
	if either(s.random) {
		s.repeat(s.oneOf(slow(anyShape), loss(anyShape), partition("leader")), outage, span{800 * ms, 2000 * ms})
	}
	s.addLatency(linkDelay)
}

// asynchronousLinks holds back each direction of each link by itself, for about an election timeout. That is the
// network which consensus protocols assume: a message may arrive after any that was sent on another link.
func (s *schedule) asynchronousLinks() {
	s.prefer = preference{fewestNodes: true, leastRate: 50, leastDuration: manyElections}
	s.repeat(s.oneOf(partition("link-one-way").in("silent")), span{350 * ms, 700 * ms}, span{140 * ms, 280 * ms})
}

// heldMessages causes elections, and lets single messages of one arrive during a later one. A cut link keeps a node
// that acts on such a message from being corrected at once.
func (s *schedule) heldMessages() {
	s.prefer = preference{fewestNodes: usually(s.random)}
	s.repeat(s.oneOf(partition("leader"), partition("isolated"), pause("leader"), kill("leader"), kill("one")), span{50 * ms, 700 * ms}, span{500 * ms, 1200 * ms})
	for range 3 {
		s.holdMessage()
	}
	if usually(s.random) {
		s.repeat(s.oneOf(partition("link"), partition("link"), partition("link-one-way")), span{700 * ms, 2500 * ms}, span{1000 * ms, 2500 * ms})
	}
}

// brokenConnections resets connections while requests and replies are in flight, so that senders
// repeat what has arrived and transfers end halfway. Clients wait for the outcome of those retries.
func (s *schedule) brokenConnections() {
	s.prefer = preference{leastRate: 150, clientsPerNode: 12, timeout: patientTimeout}
	s.repeat(s.oneOf(partition("link").in("reset"), partition("link").in("reset"), partition("one").in("reset")), span{ms, 5 * ms}, span{20 * ms, 150 * ms})
	s.repeat(s.oneOf(partition("leader-deaf"), partition("leader-deaf"), kill("leader"), kill("follower"), kill("one")), span{300 * ms, 900 * ms}, span{700 * ms, 1500 * ms})
	s.addLatency(span{5 * ms, 50 * ms})
}

// interruptedSteps repeats one fault after one log line, on links so slow that the fault can end
// before the protocol's next message arrives.
func (s *schedule) interruptedSteps() {
	f := s.oneOf(partition(anyShape), pause("writer"), kill("all"), powerLoss("writer"), powerLoss("all"))
	if f.isNone() || !s.triggers.available() {
		return
	}
	s.prefer.interval, s.usesInterval = span{150 * ms, 300 * ms}.choose(s.random), true
	if usually(s.random) { // so that the write that follows the line is over before the fault
		s.prefer.syncTime = time.Microsecond
	}
	s.words.add(f.waiting(0, s.triggers.choose(s.random, 30)))
	if len(s.triggers.moments) == 0 { // a healthy system may log nothing
		s.repeat(s.oneOf(kill("leader"), partition("leader"), kill("one")), outage, span{1000 * ms, 2000 * ms})
	}
	s.words.add(s.oneOf(latency("all")))
	s.words.add(overlap)
}

// interruptedChanges changes the members while leaders come and go.
func (s *schedule) interruptedChanges() {
	if s.random.IntN(5) < 2 {
		s.changeDuringOutage()
		return
	}
	for range 1 + s.random.IntN(2) {
		s.repeat(s.choose(members), span{}, span{150 * ms, 800 * ms})
	}
	s.repeat(s.oneOf(partition(anyShape), partition(anyShape), partition("leader"), partition("leader-minority")), span{200 * ms, 1200 * ms}, span{300 * ms, 1200 * ms})
	if either(s.random) {
		s.repeat(s.oneOf(kill("one"), partition("follower"), partition("link")), outage, span{600 * ms, 1500 * ms})
	}
	s.addLatency(linkDelay)
}

// changeDuringOutage requests one change, which no later one can repair, at the moment when the
// leader loses its quorum or a follower begins to fall behind. Faults that last the whole phase begin together.
func (s *schedule) changeDuringOutage() {
	outage := s.oneOf(partition("leader"), partition("leader-minority"))
	change := s.oneOf(membership("grow-two"), membership("grow-two"), membership("shrink-two"), membership("try-grow"), membership("try-shrink"), membership(anyShape))
	if !usually(s.random) {
		s.prefer.leastRate = 150
		outage, change = s.oneOf(partition("follower"), kill("follower")), s.oneOf(membership("grow"), membership("swap"), membership(anyShape))
	}
	s.words.add(outage.lasting())
	s.words.add(change.lasting())
	if either(s.random) {
		s.addLatency(linkDelay)
	}
}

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
	count := choose(s.random, faultCounts)
	for range count {
		f := s.choose(outages)
		length := s.length(f)
		s.words.add(f.timed(length, s.gap(f, length, count)))
	}
	if count < 3 && usually(s.random) { // the rarer lines appear only after other faults
		s.afterLogLine()
	}
	if usually(s.random) {
		s.addLatency(linkDelay)
	}
}

// afterLogLine adds an outage that waits for a log line.
func (s *schedule) afterLogLine() {
	if f := s.choose(triggered); s.triggers.available() {
		length, wait := s.length(f), time.Duration(0)
		if !s.untimed && either(s.random) {
			wait = span{2 * ms, 200 * ms}.choose(s.random) // up to a few round trips
		}
		s.repeat(f.waiting(wait, s.triggers.choose(s.random, 5)), span{length, length}, span{100 * ms, 1000 * ms})
	}
}

// skewClocks changes clocks several times during an election.
func (s *schedule) skewClocks() {
	s.repeat(s.choose(clocks), span{200 * ms, 1000 * ms}, span{100 * ms, 400 * ms})
}

// holdMessage stalls or cuts single connections. Messages of elections are rare, so it usually passes over busy ones.
func (s *schedule) holdMessage() {
	f, length := s.choose(holds), span{200 * ms, 1200 * ms}
	f.Writes = 1 + s.random.IntN(6)
	if usually(s.random) {
		f.Quiet = span{60 * ms, 250 * ms}.choose(s.random)
	}
	if f.Mode == sites.Cut {
		length = span{}
	} else if s.knowsLeader && !usually(s.random) {
		length, f.Failover = span{1000 * ms, 3000 * ms}, span{10 * ms, 300 * ms}.choose(s.random)
	}
	s.repeat(f, length, span{100 * ms, 600 * ms})
}

func (s *schedule) degrade() {
	s.repeat(s.choose(degraders), span{300 * ms, 2000 * ms}, span{1000 * ms, 3000 * ms}) // several retransmissions
}

// restart makes nodes recover from whatever the other faults have left on their disks.
func (s *schedule) restart() {
	s.repeat(s.oneOf(kill("one"), kill("all"), powerLoss("one"), powerLoss("all"), powerLoss("all")), instant, span{1000 * ms, 2500 * ms})
}

// maintain adds one or two kinds of maintenance.
func (s *schedule) maintain() {
	for range 1 + s.random.IntN(2) {
		if f := s.choose(maintenance); !f.isGraceful() {
			s.repeat(f, span{}, span{150 * ms, 1500 * ms})
		} else if !s.words.has(fault.isGraceful) {
			s.repeat(f, span{10 * ms, 600 * ms}, span{1500 * ms, 4000 * ms})
		}
	}
}

func (s *schedule) changeMembers() {
	if !s.untimed || s.duration >= longestDuration { // In real time, a change takes many seconds.
		s.repeat(s.choose(members), span{}, span{200 * ms, 1500 * ms})
	}
}
