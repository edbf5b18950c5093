package service

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/opclass"
)

// expectedRequests is how many requests of a kind may be due without a failure before it no longer counts as failing.
// The workload has then stopped sending it, or it only gets proper refusals.
const expectedRequests = 30

// askedWithin is for how many answers to other requests a kind is awaited that has not been sent since the faults.
const askedWithin = 50

// A Lapse is a scope that should be served again, and has not been.
type Lapse struct {
	Scope
	Status
	// NeverDemoted reports whether the scope is the updates of a node that cannot have been a primary.
	NeverDemoted bool
	// Falters is since when the node has failed most of these requests, although it has served some. It is zero otherwise.
	Falters time.Duration
	// Intermittent reports whether its answers and failures have alternated. A node that has just come back may falter without that.
	Intermittent bool
}

// HealthMode is the Mode of an Unserved event about a node whose health check fails, or whose ports stay closed.
const HealthMode = "health"

// IsPartOfNode reports whether the scope is the reads or the updates of one node.
func (s Scope) IsPartOfNode() bool { return s.Node != "" && s.Group != Any && s.Kind == "" }

// Lapses returns what keeps the nodes from having recovered since the given time. They have when each kind of request
// that a node served before is served again, as far as its present role does. A lapse is left out if a wider one explains
// it, except for a node that serves nothing.
func (l *Ledger) Lapses(nodes []string, since time.Duration) (all []Lapse) {
	l.mu.Lock()
	defer l.mu.Unlock()
	mayFalter := []string{""}
	if l.leaderOnly {
		mayFalter = append(mayFalter, nodes...)
		nodes = nil
	}
	clusterFails := false
	for _, group := range []Group{Updates, Reads} {
		if lapse := l.lapse(Scope{Group: group}, since); lapse.Issued && lapse.State != Served {
			all, clusterFails = append(all, lapse), clusterFails || lapse.State == NotServed
		}
	}
	for _, node := range nodes {
		if lapse := l.lapse(Scope{node, Any, ""}, since); lapse.State != Served && !l.driven && len(l.entries) > 0 {
			all = append(all, lapse)
		} else if lapse, found := l.groupLapse(node, since); found && !clusterFails {
			all = append(all, lapse)
		} else if lapse, found := l.faltering(node, since); found && !clusterFails {
			all = append(all, lapse)
		}
	}
	for _, node := range mayFalter {
		if lapse, found := l.faltering(node, since); found && !clusterFails {
			all = append(all, lapse)
		}
	}
	for _, kind := range l.kinds {
		everywhere, found := l.kindLapse(kind, since)
		if found {
			all = append(all, everywhere)
		}
		if found && everywhere.State == NotServed || !l.servedByAll(kind) {
			continue
		}
		for _, kind.Node = range nodes {
			if lapse, found := l.kindLapse(kind, since); found {
				all = append(all, lapse)
			}
		}
	}
	return all
}

// lapse describes a scope. Updates that find nothing to do count as served if no other kind fails, because a workload
// may end by draining a queue.
func (l *Ledger) lapse(s Scope, since time.Duration) Lapse {
	e := l.find(s)
	lapse := Lapse{Scope: s, Status: e.status(since)}
	if e.idle >= max(since, 1) && !l.anyKindFails(s, since) {
		lapse.State = Served
	}
	return lapse
}

func (l *Ledger) anyKindFails(group Scope, since time.Duration) bool {
	return slices.ContainsFunc(l.kinds, func(kind Scope) bool {
		kind.Node = group.Node
		return kind.Group == group.Group && l.find(kind).status(since).State == NotServed
	})
}

// groupLapse returns the reads of a node that serves only updates, or the reverse, unless a role explains that.
func (l *Ledger) groupLapse(node string, since time.Duration) (Lapse, bool) {
	for _, group := range []Group{Reads, Updates} {
		lapse := l.lapse(Scope{node, group, ""}, since)
		if lapse.State == Served || lapse.Declined || l.find(lapse.Scope).worked(l.around(lapse.Scope)) <= since {
			continue
		}
		asked, reply := lapse.State == NotServed, lapse.Last.Reply
		if !lapse.ServedBefore && (!asked || reply != opclass.TimedOut) {
			continue
		}
		// A request that failed while the node was still starting says nothing about its role.
		deliberate := asked && l.find(lapse.Scope).aroundServed > since
		lapse.NeverDemoted = group == Updates && l.roles.peers[node]
		if !deliberate || !l.roles.explains(lapse.Scope, reply) {
			return lapse, true
		}
	}
	return Lapse{}, false
}

// kindLapse returns a kind that keeps failing while the requests around it are served, or a driver whose last run has failed.
func (l *Ledger) kindLapse(s Scope, since time.Duration) (_ Lapse, found bool) {
	lapse, e, around := l.lapse(s, since), l.find(s), l.around(s)
	switch {
	case len(e.failures) == 0:
		unasked := s.Node == "" && s.Group != Runs && lapse.ServedBefore && e.answered() < since
		return lapse, unasked && around.answers-e.aroundAsked < askedWithin && l.servesOthers(s, since)
	case s.Group == Runs: // They are few and long, so one that hung since before the healing counts.
		lapse.State = NotServed
		return lapse, s.Node != "" || !l.servedAtSome(s, since)
	case lapse.State == Served || !lapse.ServedBefore || !l.servesOthers(s, since):
		return lapse, false
	case (around.answers-e.aroundFailed)*e.answers > expectedRequests*around.answers:
		return lapse, false
	case min(e.isolated, lapse.Failures) < minFailures:
		lapse.State = NotObserved
		return lapse, !lapse.Declined
	}
	return lapse, true
}

// KindFails reports whether some kind of request that was served has since failed so often, each time after others were
// served. Faults seldom do that, so the failures may span several.
func (l *Ledger) KindFails(nodes []string, times int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, kind := range l.kinds {
		for _, node := range append([]string{""}, nodes...) {
			s := Scope{node, kind.Group, kind.Kind}
			if l.find(s).isolated < times || node != "" && (l.leaderOnly || !l.servedByAll(kind)) {
				continue
			}
			if _, found := l.kindLapse(s, l.find(s).served+1); found {
				return true
			}
		}
	}
	return false
}

// NodeFails reports whether a node that must serve last did so during the span, and has failed ever since. One that
// refuses requests may do so by design.
func (l *Ledger) NodeFails(node string, lastServed Span) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.find(Scope{node, Any, ""})
	fails := len(e.failures) >= minFailures && e.last.Reply != opclass.Refused
	return fails && l.roles.peers[node] && lastServed.Contains(e.served)
}

// servesOthers reports whether another kind of the scope's group has been served, and still is.
func (l *Ledger) servesOthers(s Scope, since time.Duration) bool {
	return slices.ContainsFunc(l.kinds, func(other Scope) bool {
		e := l.find(Scope{s.Node, other.Group, other.Kind})
		return (other.Group == s.Group || s.Group == Others) && e.served > since && len(e.failures) < minFailures
	})
}

// servedAtSome reports whether some node has served its last request of the kind, and that was recent.
func (l *Ledger) servedAtSome(kind Scope, since time.Duration) bool {
	return slices.ContainsFunc(l.nodes, func(node string) bool {
		e := l.find(Scope{node, kind.Group, kind.Kind})
		return e.served >= since && len(e.failures) == 0
	})
}

// servedByAll reports whether serving the kind depends on no role.
func (l *Ledger) servedByAll(kind Scope) bool {
	return kind.Group == Runs || !l.roles.kinds[kind] && !l.neverServedAtSome(kind)
}

func (l *Ledger) neverServedAtSome(kind Scope) bool {
	return slices.ContainsFunc(l.nodes, func(node string) bool {
		e := l.find(Scope{node, kind.Group, kind.Kind})
		return e.answers == 0 && e.requests > 0 && (len(e.failures) > 0 || kind.Group == Others)
	})
}

// OnlyServer returns the one node that has answered, if others were asked and were expected to. Otherwise it returns "".
func (l *Ledger) OnlyServer() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	servers := xslices.Filter(l.nodes, func(node string) bool { return l.find(Scope{node, Any, ""}).answers > 0 })
	if l.leaderOnly || len(servers) != 1 || len(l.nodes) == 1 {
		return ""
	}
	return servers[0]
}
