package mix

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A scenario chooses faults and a load that suit one class of bugs. Such bugs need several
// conditions at once, which independent choices seldom meet. A scenario adds only the faults that
// the vocabulary has.
type scenario func(*schedule)

var scenarios = []option[scenario]{
	{(*schedule).unsyncedWrites, 7},
	{(*schedule).contestedElections, 10},
	{(*schedule).shortLivedLeaders, 6},
	{(*schedule).leaderChurn, 12},
	{(*schedule).staleLeaders, 7},
	{(*schedule).laggingFollowers, 7},
	{(*schedule).lateMessages, 7},
	{(*schedule).brokenConnections, 9},
	{(*schedule).interruptedSteps, 5},
}

// A preference is what a scenario asks of the rest of the trial. Zero fields ask nothing.
type preference struct {
	workload       string
	leastRate      float64
	clientsPerNode int
	fewestNodes    bool // only for scenarios whose faults suit any size
	syncTime       time.Duration
	longSyncs      bool // the tempo stretches them too
	interval       time.Duration
}

// unsyncedWrites cuts the power while syncs are slower than the network, so that an acknowledgment
// can arrive before the write that it reports is durable.
func (s *schedule) unsyncedWrites() {
	s.prefer = preference{workload: "set", leastRate: 150, syncTime: span{5 * ms, 40 * ms}.choose(s.random)}
	s.repeat(s.oneOf("powerloss:all", "powerloss:all", "powerloss:majority"), instant, span{500 * ms, 1000 * ms})
	if percent(s.random, 40) {
		s.repeat(s.oneOf("slowdisk", "partition:follower", "powerloss:one"), outage, span{500 * ms, 1500 * ms})
	}
}

// contestedElections makes several nodes campaign at once while one voter restarts again and again.
func (s *schedule) contestedElections() {
	s.prefer = preference{leastRate: 50}
	s.repeat(s.oneOf("partition:isolated", "partition:isolated", "pause:all", "partition:leader", "partition:link"), span{400 * ms, 900 * ms}, span{700 * ms, 1400 * ms})
	if f := s.oneOf("kill", "kill", "powerloss"); !f.isNone() && s.nodes > 0 {
		f.shape = cluster.Names(s.nodes)[s.random.IntN(s.nodes)]
		s.repeat(f, span{ms, 3 * ms}, span{20 * ms, 100 * ms})
	}
	if percent(s.random, 50) {
		s.repeat(s.oneOf("partition:link", "partition:link-one-way", "latency:one"), outage, span{400 * ms, 1000 * ms})
	}
	s.addLatency(span{8 * ms, 70 * ms})
}

// shortLivedLeaders interrupts most leaders within a few round trips of their election, which leaves
// logs with entries of many terms, as in figure 8 of the Raft paper.
func (s *schedule) shortLivedLeaders() {
	s.prefer = preference{leastRate: 50}
	delay := s.addLatency(span{4 * ms, 40 * ms})
	s.repeat(s.oneOf("partition:leader", "partition:leader-minority", "partition:leader-mute", "kill:leader"), span{300 * ms, 700 * ms}, span{1000 * ms, 2000 * ms})
	if percent(s.random, 40) {
		s.repeat(s.oneOf("kill:follower", "partition:follower"), span{200 * ms, 700 * ms}, span{800 * ms, 1600 * ms})
	}
	if f := s.oneOf("partition:writer", "partition:writer", "partition:writer-minority", "partition:writer-mute", "kill:writer"); !f.isNone() && s.triggers.available() {
		f = f.timed(span{250 * ms, 700 * ms}.choose(s.random), s.limited(span{100 * ms, 400 * ms}.choose(s.random)))
		s.add(f.waiting(max(delay, ms)*time.Duration(4+s.random.IntN(10)), s.triggers.election(s.random)))
	}
}

// leaderChurn isolates every new leader, at once or while it repairs its followers' logs. In a small
// cluster the same nodes lead in turn, each with a log that no other node has.
func (s *schedule) leaderChurn() {
	first, each := s.oneOf("partition:leader"), s.oneOf("partition:writer")
	if first.isNone() || each.isNone() || !s.triggers.available() {
		return
	}
	s.prefer = preference{leastRate: 150, fewestNodes: true}
	delay, length := s.addLatency(span{15 * ms, 45 * ms}), span{500 * ms, 1100 * ms}.choose(s.random)
	// A reset discards what the leader has sent, whereas a silent cut would deliver it later.
	s.add(first.inMode("reset").timed(length, 3*time.Second))
	s.add(each.inMode("reset").timed(length, s.limited(0)).waiting(max(delay, ms)*time.Duration(8+s.random.IntN(10)), s.triggers.election(s.random)))
}

// staleLeaders replaces the leader under many reads, which reach both the old and the new one.
func (s *schedule) staleLeaders() {
	s.prefer = preference{workload: "register", leastRate: 400, clientsPerNode: 16}
	s.repeat(s.oneOf("partition:leader", "partition:leader-minority", "partition:leader-deaf", "pause:leader", "kill:leader"), span{400 * ms, 900 * ms}, span{600 * ms, 1100 * ms})
	if percent(s.random, 70) { // a new leader commits late if its quorum has a lagging follower
		s.repeat(s.oneOf("pause:leader", "partition:follower", "kill:follower", "kill:one", "partition:link", "latency:one", "clock"), span{200 * ms, 800 * ms}, span{500 * ms, 1200 * ms})
	}
	if percent(s.random, 65) {
		s.addLatency(span{3 * ms, 40 * ms})
	}
}

// laggingFollowers lets a node fall behind, and then disturbs the transfer that brings it up to date.
func (s *schedule) laggingFollowers() {
	s.prefer = preference{leastRate: 150}
	s.repeat(s.oneOf("partition:follower", "kill:follower", "partition:one", "pause:one"), span{400 * ms, 1500 * ms}, span{700 * ms, 1500 * ms})
	s.repeat(s.oneOf("partition:link", "partition:one", "kill:one", "powerloss:one"), instant, span{60 * ms, 400 * ms})
	if percent(s.random, 50) {
		s.repeat(s.oneOf("slow", "loss", "partition:leader"), outage, span{800 * ms, 2000 * ms})
	}
	s.addLatency(linkDelay)
}

// lateMessages holds back the traffic of some connections until their senders have retried on others.
func (s *schedule) lateMessages() {
	s.prefer = preference{leastRate: 150}
	s.repeat(s.oneOf("loss:all", "loss", "flaky"), span{1000 * ms, 3000 * ms}, span{1000 * ms, 2000 * ms})
	s.repeat(s.oneOf("partition:link", "partition:link-one-way", "pause:one", "partition:follower"), span{200 * ms, 800 * ms}, span{300 * ms, 900 * ms})
	s.repeat(s.oneOf("partition:leader", "kill:leader"), span{300 * ms, 700 * ms}, span{1000 * ms, 2000 * ms})
	if percent(s.random, 50) {
		s.addLatency(linkDelay)
	}
}

// brokenConnections resets connections while requests and replies are in flight, so that senders
// repeat what has arrived and transfers end halfway.
func (s *schedule) brokenConnections() {
	s.prefer = preference{leastRate: 150}
	s.repeat(s.oneOf("partition:link", "partition:link", "partition:one").inMode("reset"), span{ms, 5 * ms}, span{20 * ms, 150 * ms})
	s.repeat(s.oneOf("partition:leader", "kill:leader", "kill:follower", "kill:one"), span{300 * ms, 900 * ms}, span{700 * ms, 1500 * ms})
	s.addLatency(span{5 * ms, 50 * ms})
}

// interruptedSteps repeats one fault after one log line, on links so slow that the fault can end
// before the protocol's next message arrives.
func (s *schedule) interruptedSteps() {
	if !s.triggers.available() {
		return
	}
	f := s.oneOf("partition", "pause:writer", "kill:all", "powerloss:writer", "powerloss:all")
	if f.isNone() {
		return
	}
	s.prefer.interval, s.usesInterval = span{150 * ms, 300 * ms}.choose(s.random), true
	if percent(s.random, 70) { // so that the write that follows the line is over before the fault
		s.prefer.syncTime = time.Microsecond
	}
	s.add(f.waiting(0, s.triggers.step(s.random)))
	if s.canLatency {
		s.add(named("latency:all"))
	}
	s.add(overlap)
}

// interruptedChanges changes the members while leaders come and go.
func (s *schedule) interruptedChanges() {
	if percent(s.random, 40) {
		s.changeDuringOutage()
		return
	}
	for range 1 + s.random.IntN(2) {
		if w, ok := s.choose(s.members); ok {
			s.add(w.timed(0, s.limited(span{150 * ms, 800 * ms}.choose(s.random))))
		}
	}
	s.repeat(s.oneOf("partition", "partition", "partition:leader", "partition:leader-minority"), span{200 * ms, 1200 * ms}, span{300 * ms, 1200 * ms})
	if percent(s.random, 40) {
		s.repeat(s.oneOf("kill:one", "partition:follower", "partition:link"), outage, span{600 * ms, 1500 * ms})
	}
	if percent(s.random, 35) && s.triggers.available() {
		s.addTriggered(s.triggers.choose(s.random))
	}
	s.addLatency(linkDelay)
}

// changeDuringOutage requests one change, which no later one can repair, at the moment when the
// leader loses its quorum or a follower begins to fall behind. Faults that last the whole phase begin together.
func (s *schedule) changeDuringOutage() {
	outage := s.oneOf("partition:leader", "partition:leader-minority")
	change := s.oneOf("members:grow-two", "members:grow-two", "members:shrink-two", "members:try-grow", "members:try-shrink", "members")
	if percent(s.random, 25) {
		s.prefer.leastRate = 150
		outage, change = s.oneOf("partition:follower", "kill:follower"), s.oneOf("members:grow", "members:swap", "members")
	}
	outage.always, change.always = true, true
	s.add(outage)
	s.add(change)
	if percent(s.random, 50) {
		s.addLatency(linkDelay)
	}
}

// oneOf returns one of the faults that can be injected, if there is one.
func (s *schedule) oneOf(names ...string) fault {
	known := slices.Concat(s.outages, s.degraders, s.members, s.triggered)
	var options []option[word]
	for _, name := range names {
		if i := slices.IndexFunc(known, func(w option[word]) bool { return w.value.fault == named(name) }); i >= 0 {
			options = append(options, option[word]{known[i].value, 1})
		}
	}
	w, _ := s.choose(options)
	return w
}

// repeat adds a fault, unless it is none, with a mean length and a mean gap from the given ranges.
func (s *schedule) repeat(f fault, length, gap span) {
	if !f.isNone() {
		s.add(f.timed(length.choose(s.random), s.limited(gap.choose(s.random))))
	}
}

// addLatency delays all links for the whole phase, if it can, and returns the delay. Without latency,
// a protocol step is over before a fault can interrupt it.
func (s *schedule) addLatency(delays span) time.Duration {
	if !s.canLatency {
		return 0
	}
	delay := delays.choose(s.random)
	s.add(fault{family: "latency", shape: "all", delay: delay, always: true})
	return delay
}
