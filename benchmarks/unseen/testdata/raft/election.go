package main

import "time"

type voteRequest struct {
	Term      uint64
	Candidate string
	Last      Position
}

func (n *Node) resetTimer() {
	n.timerStart, n.timeout = time.Now(), n.ElectionTimeout()
}

func (n *Node) tick() {
	if n.role != leader {
		if time.Since(n.timerStart) >= n.timeout {
			n.campaign()
		}
	} else if !n.majority(func(p *peer) bool { return time.Since(p.lastReply) < quorumTimeout }) {
		n.becomeFollower()
	}
}

// observeTerm moves the node to term if that is newer than its own.
func (n *Node) observeTerm(term uint64) {
	if term > n.term() {
		n.becomeFollower()
		n.store.hard.Term, n.store.hard.VotedFor = term, ""
		n.must(n.store.saveHardState())
	}
}

func (n *Node) becomeFollower() {
	if n.role == leader {
		n.Logf("stepping down in term %d", n.term())
		n.lead.cancel()
		n.lead = nil
		n.resetTimer()
	}
	n.role, n.leaderID = follower, ""
}

func (n *Node) campaign() {
	n.role, n.leaderID = candidate, ""
	n.store.hard.Term++
	n.store.hard.VotedFor = n.ID
	n.must(n.store.saveHardState())
	n.resetTimer()
	n.votes = map[string]bool{}
	n.countVote(n.ID)
	req := voteRequest{n.term(), n.ID, n.store.last()}
	for _, id := range n.Peers {
		go n.requestVote(id, req)
	}
}

func (n *Node) requestVote(id string, req voteRequest) {
	r, err := n.call(n.ctx, voteTimeout, id, "vote", req)
	if err != nil {
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.observeTerm(r.Term)
	current := req.Term == n.term() || n.Bug == staleVoteReply
	if r.OK && current && n.role == candidate {
		n.countVote(id)
	}
}

func (n *Node) countVote(id string) {
	n.votes[id] = true
	if len(n.votes) >= n.quorum() {
		n.becomeLeader()
	}
}

func (n *Node) onVote(req voteRequest) reply {
	// Leases depend on this refusal: no node helps to elect a leader within
	// electionMin of acknowledging one.
	if n.role == leader || time.Since(n.lastHeard) < electionMin {
		return reply{}
	}
	n.observeTerm(req.Term)
	hard, last := &n.store.hard, n.store.last()
	upToDate := req.Last.Term > last.Term || req.Last.Term == last.Term && req.Last.Index >= last.Index
	if n.Bug == voteIndexOnly {
		upToDate = req.Last.Term > last.Term || req.Last.Index >= last.Index
	}
	if req.Term < hard.Term || !upToDate || hard.VotedFor != "" && hard.VotedFor != req.Candidate {
		return reply{}
	}
	hard.VotedFor = req.Candidate
	if n.Bug != voteNotSaved {
		n.must(n.store.saveHardState())
	}
	n.resetTimer()
	return reply{OK: true}
}

// acceptLeader records contact from a leader, and reports whether its term is current.
func (n *Node) acceptLeader(term uint64, id string) bool {
	if term < n.term() {
		return false
	}
	n.observeTerm(term)
	n.becomeFollower()
	n.leaderID, n.lastHeard = id, time.Now()
	n.resetTimer()
	return true
}
