package main

import (
	"cmp"
	"log"
	"slices"
	"time"
)

// window limits the uncommitted slots and the waiting reads. The leader drops
// further requests, and their origins retry.
const window = 512

// A campaign is phase 1 for all slots that the candidate has not applied.
type campaign struct {
	ballot   ballot
	promised map[int]bool
	values   map[uint64]entry
}

// A beat identifies a round of heartbeats, and the time at which it was sent.
type beat struct {
	Number uint64
	Sent   time.Duration
}

type proposal struct {
	command command
	voted   [maxNodes]bool
	votes   int
	sent    time.Duration
	reply   bool // the request came to this leader, not from recovery
}

type pendingRead struct {
	command command
	beat    uint64 // the round that a quorum must confirm
}

type leadership struct {
	ballot    ballot
	recovered uint64 // the last slot that an earlier leader may have committed
	last      uint64 // the last slot proposed
	proposals map[uint64]*proposal
	reads     []pendingRead

	beats      uint64
	acks       []beat // the latest round that each node confirmed
	confirmed  uint64 // the latest round that a quorum confirmed
	lastBeat   time.Duration
	lastQuorum time.Duration
	leaseUntil time.Duration
}

func (n *node) startCampaign() {
	n.standBy()
	b := makeBallot(max(n.seen, n.promised).round()+1, n.id)
	n.campaign = &campaign{ballot: b, promised: map[int]bool{}, values: map[uint64]entry{}}
	n.promise(b)
	from := n.state.Applied + 1
	own := n.entriesFrom(from)
	// The ballot must be durable before it is used, or a restart could reuse it.
	n.whenDurable(func() {
		n.sendToPeers(message{Kind: msgPrepare, Ballot: b, Slot: from})
		n.send(n.id, message{Kind: msgPromise, Ballot: b, Entries: own})
	})
}

func (n *node) onPromise(m message) {
	c := n.campaign
	if c == nil || (m.Ballot != c.ballot && n.bug != bugOldPromise) {
		return
	}
	c.promised[m.From] = true
	for _, e := range m.Entries {
		if best, ok := c.values[e.Slot]; !ok || (e.Ballot > best.Ballot && n.bug != bugFirstValue) {
			c.values[e.Slot] = e
		}
	}
	if len(c.promised) >= n.quorum() && c.promised[n.id] {
		n.takeOver(c)
	}
}

// takeOver proposes every reported value again, and no-ops for the gaps.
func (n *node) takeOver(c *campaign) {
	l := &leadership{
		ballot:     c.ballot,
		recovered:  n.state.Applied,
		last:       n.state.Applied,
		proposals:  map[uint64]*proposal{},
		acks:       make([]beat, n.size),
		lastQuorum: n.clock.monotonic(),
	}
	for slot := range c.values {
		l.recovered = max(l.recovered, slot)
	}
	n.campaign, n.lead, n.leader = nil, l, n.id
	log.Printf("leading with ballot %d from slot %d", l.ballot, l.last+1)
	n.heartbeat()
	for l.last < l.recovered {
		n.propose(c.values[l.last+1].Command, false)
	}
	n.forwardCalls(0)
}

func (n *node) tickLeader(now time.Duration) {
	l := n.lead
	if now-l.lastQuorum > quorumTimeout {
		n.standBy()
		return
	}
	if now-l.lastBeat >= heartbeatInterval {
		n.heartbeat()
	}
	for slot := n.state.Applied + 1; slot <= l.last; slot++ {
		if p := l.proposals[slot]; p.votes < n.quorum() && now-p.sent >= resendInterval {
			n.sendAccept(slot, p)
		}
	}
}

func (n *node) onRequest(c command) {
	l := n.lead
	if l == nil {
		return
	}
	if c.Op == opRead {
		n.startRead(c)
	} else if r, ok := n.state.lookup(c.ID); ok {
		n.reply(c.ID, r)
	} else if len(l.proposals) < window {
		n.propose(c, true)
	}
}

func (n *node) reply(id requestID, r result) {
	n.send(id.Node, message{Kind: msgReply, ID: id, Result: r})
}

func (n *node) propose(c command, reply bool) {
	l := n.lead
	l.last++
	p := &proposal{command: c, reply: reply}
	l.proposals[l.last] = p
	n.accept(n.id, entry{l.last, l.ballot, c})
	n.sendAccept(l.last, p)
}

// sendAccept sends a proposal to the peers that have not voted for it.
func (n *node) sendAccept(slot uint64, p *proposal) {
	p.sent = n.clock.monotonic()
	for to := range n.size {
		if to != n.id && !p.voted[to] {
			n.send(to, message{Kind: msgAccept, Ballot: n.lead.ballot, Slot: slot, Command: p.command, Commit: n.state.Applied})
		}
	}
}

func (n *node) onAccepted(m message) {
	l := n.lead
	if l == nil || m.Ballot != l.ballot {
		return
	}
	p := l.proposals[m.Slot]
	if p == nil || (p.voted[m.From] && n.bug != bugRepeatedVote) {
		return
	}
	p.voted[m.From] = true
	p.votes++
	for {
		slot := n.state.Applied + 1
		p := l.proposals[slot]
		if p == nil || p.votes < n.quorum() {
			break
		}
		delete(l.proposals, slot)
		if r, ok := n.state.apply(p.command, n.bug); ok && p.reply {
			n.reply(p.command.ID, r)
		}
	}
	n.serveReads()
}

func (n *node) leaseClock() time.Duration {
	if n.bug == bugWallLease {
		return n.clock.wall()
	}
	return n.clock.monotonic()
}

func (n *node) holdsLease() bool {
	return n.lead != nil && n.leaseClock() < n.lead.leaseUntil
}

func (n *node) heartbeat() {
	l := n.lead
	l.beats++
	l.lastBeat = n.clock.monotonic()
	b := beat{l.beats, n.leaseClock()}
	n.sendToPeers(message{Kind: msgHeartbeat, Ballot: l.ballot, Beat: b, Commit: n.state.Applied})
	n.send(n.id, message{Kind: msgHeartbeatAck, Ballot: l.ballot, Beat: b})
}

func (n *node) onHeartbeatAck(m message) {
	l := n.lead
	if l == nil || m.Ballot != l.ballot || m.Beat.Number <= l.acks[m.From].Number {
		return
	}
	l.acks[m.From] = m.Beat
	latest := slices.SortedFunc(slices.Values(l.acks), func(a, b beat) int { return cmp.Compare(b.Number, a.Number) })
	if b := latest[n.quorum()-1]; b.Number > l.confirmed {
		l.confirmed, l.lastQuorum = b.Number, n.clock.monotonic()
		// The lease runs from the sending, which precedes every follower's grant.
		l.leaseUntil = max(l.leaseUntil, b.Sent+leaseDuration)
		n.serveReads()
	}
}

// startRead queues a read. Without a lease, a quorum must confirm a round of
// heartbeats that starts after the read arrived.
func (n *node) startRead(c command) {
	l := n.lead
	if len(l.reads) >= window {
		return
	}
	l.reads = append(l.reads, pendingRead{c, l.beats + 1})
	if n.holdsLease() {
		n.serveReads()
	} else if l.confirmed == l.beats {
		n.heartbeat()
	}
}

func (n *node) serveReads() {
	l := n.lead
	if n.state.Applied < l.recovered && n.bug != bugEarlyRead {
		return
	}
	l.reads = slices.DeleteFunc(l.reads, func(r pendingRead) bool {
		if r.beat > l.confirmed && !n.holdsLease() {
			return false
		}
		value, ok := n.state.Data[r.command.Key]
		n.reply(r.command.ID, result{ok, value})
		return true
	})
}
