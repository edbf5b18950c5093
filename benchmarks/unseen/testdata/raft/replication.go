package main

import (
	"context"
	"fmt"
	"slices"
	"time"
)

type appendRequest struct {
	Term    uint64
	Leader  string
	Prev    Position
	Entries []Entry `json:",omitempty"`
	Commit  uint64
}

// leadership is the state of one term as leader. Node.mu guards it.
type leadership struct {
	ctx     context.Context // canceled, under Node.mu, when the node steps down
	cancel  context.CancelFunc
	first   uint64 // the index of the term's first entry
	peers   []*peer
	queue   []*Command // proposals that are not yet in the log
	flush   chan struct{}
	waiters map[RequestID][]chan outcome
	round   uint64        // increases for each read that needs a majority's confirmation
	changed chan struct{} // closed and replaced when a waiting read may be able to proceed
}

// A peer is the leader's view of a follower.
type peer struct {
	id          string
	next, match uint64
	lastReply   time.Time
	leaseStart  time.Time // when the latest acknowledged heartbeat was sent
	round       uint64    // the read round of that heartbeat
	send, beat  chan struct{}
}

func (l *leadership) notify() {
	close(l.changed)
	l.changed = make(chan struct{})
}

// majority reports whether the leader and the peers that satisfy ok form a quorum.
func (n *Node) majority(ok func(*peer) bool) bool {
	count := 1
	for _, p := range n.lead.peers {
		if ok(p) {
			count++
		}
	}
	return count >= n.quorum()
}

func (n *Node) becomeLeader() {
	n.Logf("leading in term %d", n.term())
	l := &leadership{
		first:   n.store.last().Index + 1,
		flush:   make(chan struct{}, 1),
		waiters: map[RequestID][]chan outcome{},
		changed: make(chan struct{}),
	}
	l.ctx, l.cancel = context.WithCancel(n.ctx)
	n.role, n.leaderID, n.lead = leader, n.ID, l
	for _, id := range n.Peers {
		p := &peer{id: id, next: l.first, lastReply: time.Now()}
		p.send, p.beat = make(chan struct{}, 1), make(chan struct{}, 1)
		l.peers = append(l.peers, p)
		go n.replicate(l, p)
		go n.heartbeat(l, p)
	}
	n.appendCommands([]*Command{nil})
	go n.flushProposals(l)
}

// whileLeading runs f under the lock if l is still current, and reports whether it did.
func (n *Node) whileLeading(l *leadership, f func()) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.lead != l || l.ctx.Err() != nil {
		return false
	}
	f()
	return true
}

// flushProposals appends queued proposals in groups that share one sync.
func (n *Node) flushProposals(l *leadership) {
	for sleep(l.ctx, time.Minute, l.flush) {
		n.whileLeading(l, func() {
			if len(l.queue) > 0 {
				n.appendCommands(l.queue)
				l.queue = nil
			}
		})
	}
}

func (n *Node) appendCommands(cmds []*Command) {
	entries := make([]Entry, len(cmds))
	for i, cmd := range cmds {
		entries[i] = Entry{Position{n.store.last().Index + 1 + uint64(i), n.term()}, cmd}
	}
	n.must(n.store.append(entries))
	n.must(n.store.wal.Sync())
	for _, p := range n.lead.peers {
		signal(p.send)
	}
	n.advanceCommit()
}

// heartbeat is separate from replicate so that a slow transfer does not cause an election.
func (n *Node) heartbeat(l *leadership, p *peer) {
	for live := true; live; live = sleep(l.ctx, heartbeatInterval, p.beat) {
		var req appendRequest
		var round uint64
		if !n.whileLeading(l, func() {
			req, round = appendRequest{Term: n.term(), Leader: n.ID, Commit: n.commit}, l.round
			if p.match >= n.store.base.Index {
				req.Prev = n.store.at(p.match)
			}
		}) {
			return
		}
		sent := n.leaseClock()
		if r, err := n.call(l.ctx, appendTimeout, p.id, "append", req); err == nil {
			n.onReply(l, p, r, func() {
				p.leaseStart, p.round = sent, round
				l.notify()
			})
		}
	}
}

// onReply runs f under the lock if the peer accepts this node as its leader.
func (n *Node) onReply(l *leadership, p *peer, r reply, f func()) {
	n.whileLeading(l, func() {
		n.observeTerm(r.Term)
		if n.lead == l {
			p.lastReply = time.Now()
			f()
		}
	})
}

// replicate sends entries or a snapshot to a peer, one request at a time.
func (n *Node) replicate(l *leadership, p *peer) {
	for {
		var req any
		var end uint64
		method, timeout := "append", appendTimeout
		if !n.whileLeading(l, func() {
			if s := n.store; p.next <= s.base.Index {
				method, timeout = "install", installTimeout
				req, end = installRequest{n.term(), n.ID, s.snap}, s.snap.Index
			} else if entries := s.after(p.next-1, maxBatch); len(entries) > 0 {
				req = appendRequest{n.term(), n.ID, s.at(p.next - 1), entries, n.commit}
				end = entries[len(entries)-1].Index
			}
		}) {
			return
		}
		if req == nil {
			sleep(l.ctx, time.Minute, p.send)
			continue
		}
		r, err := n.call(l.ctx, timeout, p.id, method, req)
		if err != nil {
			sleep(l.ctx, heartbeatInterval, nil)
			continue
		}
		n.onReply(l, p, r, func() {
			if r.OK {
				p.match, p.next = end, end+1
				n.advanceCommit()
			} else {
				p.next = max(1, min(r.Next, p.next-1))
			}
		})
	}
}

func (n *Node) advanceCommit() {
	matches := []uint64{n.store.last().Index}
	for _, p := range n.lead.peers {
		matches = append(matches, p.match)
	}
	slices.Sort(matches)
	index := matches[len(matches)-n.quorum()]
	// An entry of an earlier term can be overwritten even if a majority stores it.
	if index > n.commit && (index >= n.lead.first || n.Bug == commitOldTerm) {
		n.commitTo(index)
		n.lead.notify()
	}
}

func (n *Node) onAppend(req appendRequest) reply {
	if !n.acceptLeader(req.Term, req.Leader) {
		return reply{}
	}
	s := n.store
	// Compacted entries are committed, so they match the leader's.
	matches := func(p Position) bool { return p.Index <= s.base.Index || s.has(p) }
	if !matches(req.Prev) {
		return reply{Next: n.retryIndex(req.Prev.Index)}
	}
	// A delayed request must not remove later entries, so only a conflict truncates the log.
	fresh := req.Entries
	for len(fresh) > 0 && matches(fresh[0].Position) {
		fresh = fresh[1:]
	}
	if len(fresh) > 0 {
		if fresh[0].Index <= n.commit {
			n.Fatal(fmt.Errorf("entry %d from %s conflicts with a committed entry", fresh[0].Index, req.Leader))
		}
		n.must(s.append(fresh))
		if n.Bug != ackBeforeSync {
			n.must(s.wal.Sync())
		}
		n.resetTimer()
	}
	verified := req.Prev.Index + uint64(len(req.Entries))
	if n.Bug == commitPastMatch {
		verified = s.last().Index
	}
	n.commitTo(min(req.Commit, verified))
	return reply{OK: true}
}

// retryIndex returns where the leader should resume after a mismatch at index.
// It skips the uncommitted entries of the conflicting term.
func (n *Node) retryIndex(index uint64) uint64 {
	if last := n.store.last().Index; index > last {
		return last + 1
	}
	term := n.store.at(index).Term
	for index > n.commit+1 && n.store.at(index-1).Term == term {
		index--
	}
	return index
}

// commitTo applies the entries up to index and answers the requests that wait for them.
func (n *Node) commitTo(index uint64) {
	for n.commit < index {
		n.commit++
		cmd := n.store.entry(n.commit).Cmd
		if cmd == nil {
			continue
		}
		res, err := n.machine.apply(cmd)
		if n.lead != nil {
			for _, waiter := range n.lead.waiters[cmd.ID] {
				waiter <- outcome{res, err}
			}
			delete(n.lead.waiters, cmd.ID)
		}
	}
	if !n.snapshotting && n.commit-n.store.snap.Index >= n.SnapshotEntries {
		n.snapshotting = true
		go n.takeSnapshot(n.machine.clone(), n.store.at(n.commit))
	}
}
