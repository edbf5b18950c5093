package main

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

const (
	tickInterval      = 20 * time.Millisecond
	heartbeatInterval = 60 * time.Millisecond
	resendInterval    = 150 * time.Millisecond
	quorumTimeout     = 2 * time.Second // a leader without a quorum resigns

	// After a heartbeat, a follower supports no candidate for grantDuration.
	// The lease is shorter to allow for clock drift. The takeover timeout is
	// longer, so that the follower's own campaign also respects the grant.
	leaseDuration   = 250 * time.Millisecond
	grantDuration   = 300 * time.Millisecond
	takeoverTimeout = 400 * time.Millisecond // plus up to as much again

	maxNodes   = 64
	learnBatch = 1024
	nobody     = -1
)

// A ballot is a round followed by the index of the node that owns it.
type ballot uint64

// decided marks an entry that was learned to be chosen. It outranks all ballots.
const decided ballot = math.MaxUint64

func makeBallot(round uint64, node int) ballot { return ballot(round*maxNodes + uint64(node)) }
func (b ballot) round() uint64                 { return uint64(b) / maxNodes }

// An entry is the value accepted for a slot. Slots start at 1.
type entry struct {
	Slot    uint64
	Ballot  ballot
	Command command
}

type config struct {
	id, size        int
	checkpointSlots uint64
	bug             bug
	disk            disk
	net             network
	clock           clock
}

// A node is an acceptor and a learner, and at times a candidate or the leader.
// Its methods need mu, except run, tick, receive, flush and the client's entry points.
type node struct {
	config
	wake chan struct{}
	wal  file // used only by restore and flush
	boot uint64

	mu       sync.Mutex
	promised ballot
	log      map[uint64]entry // slots above base; those up to state.Applied are chosen
	base     uint64
	state    *state

	checkpointed uint64
	unwritten    []record
	waiting      []func()

	leader     int
	seen       ballot // the highest ballot in any message
	grantUntil time.Duration
	takeoverAt time.Duration
	nextFetch  time.Duration
	campaign   *campaign   // set on a candidate
	lead       *leadership // set on the leader

	seq   uint64
	calls map[uint64]*call
	free  []*call
}

func openNode(c config) (*node, error) {
	n := &node{
		config: c,
		wake:   make(chan struct{}, 1),
		log:    map[uint64]entry{},
		state:  new(state).clone(),
		calls:  map[uint64]*call{},
	}
	if err := n.restore(); err != nil {
		return nil, err
	}
	// The previous process may have granted a lease just before it stopped.
	n.grantUntil = n.clock.monotonic() + grantDuration
	n.standBy()
	return n, nil
}

// run drives the timers and the disk. It returns only on a storage error.
func (n *node) run() error {
	go func() {
		for range time.Tick(tickInterval) {
			n.tick()
		}
	}()
	for {
		<-n.wake
		if err := n.flush(); err != nil {
			return err
		}
	}
}

func (n *node) tick() {
	n.mu.Lock()
	defer n.mu.Unlock()
	now := n.clock.monotonic()
	if n.lead != nil {
		n.tickLeader(now)
	} else if now >= n.takeoverAt {
		n.startCampaign()
	}
	n.forwardCalls(retryInterval)
}

func (n *node) receive(m message) {
	if m.From < 0 || m.From >= n.size {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.step(m)
}

func (n *node) step(m message) {
	n.seen = max(n.seen, m.Ballot)
	switch m.Kind {
	case msgPrepare:
		n.onPrepare(m)
	case msgPromise:
		n.onPromise(m)
	case msgAccept:
		n.onAccept(m)
	case msgAccepted:
		n.onAccepted(m)
	case msgReject:
		if (n.lead != nil && m.Ballot > n.lead.ballot) || (n.campaign != nil && m.Ballot > n.campaign.ballot) {
			n.standBy()
		}
	case msgHeartbeat:
		n.onHeartbeat(m)
	case msgHeartbeatAck:
		n.onHeartbeatAck(m)
	case msgFetch:
		n.sendChosen(m.From, m.Slot)
	case msgLearn:
		n.onLearn(m)
	case msgRequest:
		n.onRequest(m.Command)
	case msgReply:
		n.onReply(m)
	}
}

func (n *node) send(to int, m message) {
	m.From = n.id
	if to == n.id {
		n.step(m)
	} else {
		n.net.send(to, m)
	}
}

func (n *node) sendToPeers(m message) {
	for to := range n.size {
		if to != n.id {
			n.send(to, m)
		}
	}
}

func (n *node) quorum() int { return n.size/2 + 1 }

// standBy gives up any campaign or leadership and restarts the takeover timer.
func (n *node) standBy() {
	n.campaign, n.lead, n.leader = nil, nil, nobody
	n.takeoverAt = n.clock.monotonic() + takeoverTimeout + rand.N(takeoverTimeout)
}

// rejectStale reports whether m's ballot is superseded, and if so notifies its sender.
func (n *node) rejectStale(m message) bool {
	stale := m.Ballot < n.promised
	if n.bug == bugRoundOnly {
		stale = m.Ballot.round() < n.promised.round()
	}
	if stale {
		n.send(m.From, message{Kind: msgReject, Ballot: n.promised})
	}
	return stale
}

func (n *node) promise(b ballot) {
	if b > n.promised {
		n.promised = b
		n.persist(record{Promised: b})
	}
}

func (n *node) onPrepare(m message) {
	if n.rejectStale(m) || n.clock.monotonic() < n.grantUntil || n.holdsLease() {
		return
	}
	if m.Slot <= n.base && n.bug != bugTruncatedPromise {
		// The log cannot report every slot that the candidate asks about.
		n.sendChosen(m.From, m.Slot)
		return
	}
	n.standBy()
	n.promise(m.Ballot)
	reply := message{Kind: msgPromise, Ballot: m.Ballot, Entries: n.entriesFrom(m.Slot)}
	n.whenDurable(func() { n.send(m.From, reply) })
}

// follow adopts m's sender as the leader, unless its ballot is superseded.
func (n *node) follow(m message) bool {
	if n.rejectStale(m) {
		return false
	}
	changed := n.leader != m.From
	n.standBy()
	n.promise(m.Ballot)
	n.leader = m.From
	if changed {
		n.forwardCalls(0)
	}
	return true
}

func (n *node) onAccept(m message) {
	if n.follow(m) {
		n.accept(m.From, entry{m.Slot, m.Ballot, m.Command})
		n.applyCommitted(m)
	}
}

// accept stores a proposal and votes for it once it is durable.
func (n *node) accept(leader int, e entry) {
	if old := n.log[e.Slot].Ballot; e.Slot > n.state.Applied && old != decided && old != e.Ballot {
		n.store(e)
	}
	n.whenDurable(func() { n.send(leader, message{Kind: msgAccepted, Ballot: e.Ballot, Slot: e.Slot}) })
}

func (n *node) store(e entry) {
	n.log[e.Slot] = e
	n.persist(record{Entry: &e})
}

func (n *node) onHeartbeat(m message) {
	if !n.follow(m) {
		return
	}
	now := n.clock.monotonic()
	n.grantUntil = now + grantDuration
	n.send(m.From, message{Kind: msgHeartbeatAck, Ballot: m.Ballot, Beat: m.Beat})
	n.applyCommitted(m)
	if n.state.Applied < m.Commit && now >= n.nextFetch {
		n.nextFetch = now + resendInterval
		n.send(m.From, message{Kind: msgFetch, Slot: n.state.Applied + 1})
	}
}

// applyCommitted applies slots up to the leader's commit point. It stops at a
// value from another ballot, which may differ from the chosen one.
func (n *node) applyCommitted(m message) {
	for n.state.Applied < m.Commit {
		e := n.log[n.state.Applied+1]
		if e.Ballot != m.Ballot && e.Ballot != decided {
			return
		}
		n.state.apply(e.Command, n.bug)
	}
}

// sendChosen sends the chosen values from a slot on, or the state if that slot is truncated.
func (n *node) sendChosen(to int, from uint64) {
	m := message{Kind: msgLearn}
	if from <= n.base {
		m.State = n.state.clone()
	} else {
		for slot := from; slot <= n.state.Applied && len(m.Entries) < learnBatch; slot++ {
			m.Entries = append(m.Entries, n.log[slot])
		}
	}
	n.send(to, m)
}

func (n *node) onLearn(m message) {
	if n.lead != nil {
		return // a leader's commit point must advance only by its own proposals
	}
	if m.State != nil && m.State.Applied > n.state.Applied {
		n.state = m.State.clone()
		n.truncate(n.state.Applied)
		n.wakeWriter()
	}
	for _, e := range m.Entries {
		if e.Slot == n.state.Applied+1 {
			n.store(entry{e.Slot, decided, e.Command})
			n.state.apply(e.Command, n.bug)
		}
	}
}

// truncate drops the slots up to and including base from memory.
func (n *node) truncate(base uint64) {
	n.base = max(n.base, base)
	maps.DeleteFunc(n.log, func(slot uint64, _ entry) bool { return slot <= n.base })
}

func (n *node) entriesFrom(from uint64) []entry {
	var entries []entry
	for slot, e := range n.log {
		if slot >= from {
			entries = append(entries, e)
		}
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.Slot, b.Slot) })
	return entries
}
