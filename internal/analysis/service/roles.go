package service

import (
	"slices"

	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// roles has what the warm-up has shown of a system's roles. They are not declared, so a way of not serving counts as a
// role if some node showed it before the faults. A node may also refuse updates, as a demoted primary does, unless all
// nodes like it accepted them.
type roles struct {
	replies  map[roleReply]bool
	kinds    map[Scope]bool   // that some node did not serve
	peers    map[string]bool  // the nodes that have no primary among them
	reliable map[Scope]bool   // the groups of which a node served nearly all requests
	samples  map[Scope]sample // the requests of those, at all such nodes together

	leaderOnly bool
}

type sample struct{ failures, requests int }

// failureLimit returns the share of a reliable scope's requests that is clearly more than failed before the faults.
func (r roles) failureLimit(s Scope) float64 {
	s.Node = ""
	return clearlyMore(r.samples[s].failures, r.samples[s].requests)
}

// isReliable reports whether nearly all of a scope's requests were served before the faults.
func (r roles) isReliable(s Scope) bool { return r.reliable[r.pooled(s)] }

// pooled leaves out the node where any may stand for the others: a load may not have run at each before the faults, and
// another node may come to lead.
func (r roles) pooled(s Scope) Scope {
	if s.Group == Runs || r.leaderOnly {
		s.Node = ""
	}
	return s
}

// explains reports whether a role may be why a node gives the reply to a group of requests.
func (r roles) explains(s Scope, reply opclass.Reply) bool {
	if s.Group == Updates && r.peers[s.Node] {
		return false
	}
	mayBeDemoted := s.Group == Updates && reply == opclass.Refused
	return mayBeDemoted || r.replies[roleReply{s.Group, reply}]
}

type roleReply struct {
	group Group
	reply opclass.Reply
}

// EndWarmUp learns the system's roles from the operations so far. Declared has the nodes' declared roles, if any.
func (l *Ledger) EndWarmUp(declared map[string]string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.roles = roles{
		replies: map[roleReply]bool{}, kinds: map[Scope]bool{}, peers: map[string]bool{}, reliable: map[Scope]bool{},
		samples: map[Scope]sample{}, leaderOnly: l.leaderOnly,
	}
	for scope, e := range l.entries {
		isLoad := scope.Group == Runs && scope.Node == ""
		isNode := scope.Group != Runs && scope.Node != ""
		if (isLoad || isNode) && e.steadiness.isReliable(scope) {
			l.roles.reliable[l.roles.pooled(scope)] = true
			scope.Node = ""
			all := l.roles.samples[scope]
			all.failures += e.steadiness.failures
			all.requests += e.steadiness.failures + e.steadiness.answers
			l.roles.samples[scope] = all
		}
	}
	for _, kind := range l.kinds {
		l.roles.kinds[kind] = l.neverServedAtSome(kind)
	}
	for _, node := range l.nodes {
		alike := xslices.Filter(l.nodes, func(other string) bool { return declared[other] == declared[node] })
		l.roles.peers[node] = l.acceptSideBySide(l.nodes) || l.acceptSideBySide(alike)
		for _, s := range []Scope{{node, Reads, ""}, {node, Updates, ""}} {
			e := l.find(s)
			servesOnlyOthers := e.answers == 0 && l.around(s).answers > 0
			if servesOnlyOthers {
				l.roles.replies[roleReply{s.Group, e.last.Reply}] = true
			}
		}
	}
	delete(l.roles.replies, roleReply{Reads, opclass.TimedOut}) // no role lets reads hang
}

// acceptSideBySide reports whether several nodes all accept updates. One that refuses the keys of other shards does not.
func (l *Ledger) acceptSideBySide(nodes []string) bool {
	const (
		answersPerRefusal = 10 // A peer may refuse a few updates, as in a conflict.
		fewestAnswers     = 3  // One or two may have come during a change of primary.
	)
	return len(nodes) > 1 && !slices.ContainsFunc(nodes, func(node string) bool {
		e := l.find(Scope{node, Updates, ""})
		return e.answers < max(fewestAnswers, answersPerRefusal*e.refusals)
	})
}
