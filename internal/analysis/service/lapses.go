package service

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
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
	// Falters is since when the node has failed many of these requests, although it has served some. It is zero otherwise.
	Falters time.Duration
	// Intermittent reports whether its answers and failures have alternated. A node that has just come back may falter without that.
	Intermittent bool
	// Erratic reports whether they have done so more often than a series of faults would explain.
	Erratic bool
}

// HealthMode is the Mode of an Unserved event about a node whose health check fails, or whose ports stay closed.
const HealthMode = "health"

// ClosedPorts is the Detail of such an event if the node has no health check.
const ClosedPorts = "it accepts no connections"

// IsPartOfNode reports whether the scope is the reads or the updates of one node.
func (s Scope) IsPartOfNode() bool { return s.Node != "" && s.Group != Any && s.Kind == "" }

// Lapses returns what keeps the nodes from having recovered since the given time. They have when each kind of request
// that a node served before is served again, as far as its present role does. A lapse is left out if a wider one explains
// it, except for a node that serves nothing.
func (l *Ledger) Lapses(nodes []string, since time.Duration) (all []Lapse) {
	l.mu.Lock()
	defer l.mu.Unlock()
	mustServe := nodes
	mayFalter := []string{""}
	if l.leaderOnly { // No particular node has to serve, but one that does must be steady.
		mustServe = nil
		mayFalter = append(mayFalter, nodes...)
	}
	all = l.clusterLapses(since)
	clusterFails := slices.ContainsFunc(all, func(lapse Lapse) bool { return lapse.State == NotServed })
	for _, node := range mustServe {
		if lapse, found := l.silentNode(node, since); found {
			all = append(all, lapse)
		} else if lapse, found := l.partialLapse(node, since); found && !clusterFails {
			all = append(all, lapse)
		}
	}
	for _, node := range mayFalter {
		if lapse, found := l.faltering(node, since); found && !clusterFails {
			all = append(all, lapse)
		}
	}
	for _, kind := range l.kinds {
		all = append(all, l.lapsesOfKind(kind, mustServe, since)...)
	}
	return all
}

// clusterLapses returns the updates and the reads, if there have been any and no node has served them.
func (l *Ledger) clusterLapses(since time.Duration) (all []Lapse) {
	for _, group := range []Group{Updates, Reads} {
		if lapse := l.lapse(Scope{Group: group}, since); lapse.Issued && lapse.State != Served {
			all = append(all, lapse)
		}
	}
	return all
}

// silentNode returns a node that has served nothing.
func (l *Ledger) silentNode(node string, since time.Duration) (_ Lapse, found bool) {
	if l.driven || len(l.entries) == 0 { // The load may never go to that node.
		return Lapse{}, false
	}
	lapse := l.lapse(Scope{node, Any, ""}, since)
	return lapse, lapse.State != Served
}

// partialLapse returns a group of requests of which a node serves none, or else one of which it serves few.
func (l *Ledger) partialLapse(node string, since time.Duration) (_ Lapse, found bool) {
	if lapse, found := l.groupLapse(node, since); found {
		return lapse, true
	}
	return l.faltering(node, since)
}

// lapsesOfKind returns the lapses of one kind of request in the whole cluster and at each of the nodes.
func (l *Ledger) lapsesOfKind(kind Scope, nodes []string, since time.Duration) (all []Lapse) {
	if everywhere, found := l.kindLapse(kind, since); found {
		all = append(all, everywhere)
		if everywhere.State == NotServed { // That explains the failures at each node.
			return all
		}
	}
	if !l.servedByAll(kind) {
		return all
	}
	for _, node := range nodes {
		if lapse, found := l.kindLapse(Scope{node, kind.Group, kind.Kind}, since); found {
			all = append(all, lapse)
		}
	}
	return all
}

// lapse describes a scope. Updates that find nothing to do count as served if no other kind fails, because a workload
// may end by draining a queue.
func (l *Ledger) lapse(s Scope, since time.Duration) Lapse {
	e := l.find(s)
	lapse := Lapse{Scope: s, Status: e.status(since)}
	foundNothingToDo := e.idle >= max(since, 1)
	if foundNothingToDo && !l.anyKindFails(s, since) {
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
		if lapse := l.lapse(Scope{node, group, ""}, since); l.owesGroup(lapse, since) {
			lapse.NeverDemoted = group == Updates && l.roles.peers[node]
			return lapse, true
		}
	}
	return Lapse{}, false
}

// owesGroup reports whether a node should have served a group of requests since the given time, and has not.
func (l *Ledger) owesGroup(lapse Lapse, since time.Duration) bool {
	if lapse.State == Served || lapse.Declined {
		return false
	}
	e := l.find(lapse.Scope)
	if e.worked(l.around(lapse.Scope)) <= since { // The node serves nothing else either, which is a wider lapse.
		return false
	}
	failed := lapse.State == NotServed
	hangs := failed && lapse.Last.Reply == opclass.TimedOut
	if !lapse.ServedBefore && !hangs { // It may never serve these requests.
		return false
	}
	// A request that failed while the node was still starting says nothing about its role.
	deliberate := failed && e.aroundServed > since
	return !deliberate || !l.roles.explains(lapse.Scope, lapse.Last.Reply)
}

// kindLapse returns a kind that keeps failing while the requests around it are served, or a driver whose last run has failed.
func (l *Ledger) kindLapse(s Scope, since time.Duration) (_ Lapse, found bool) {
	lapse := l.lapse(s, since)
	e := l.find(s)
	switch {
	case len(e.failures) == 0:
		return lapse, l.isAwaited(lapse, since)
	case s.Group == Runs: // They are few and long, so one that hung since before the healing counts.
		lapse.State = NotServed
		return lapse, s.Node != "" || !l.servedAtSome(s, since)
	case lapse.State == Served:
		return lapse, false
	case !lapse.ServedBefore: // The system may lack this kind.
		return lapse, false
	case !l.servesOthers(s, since): // The lapse is that of the whole group.
		return lapse, false
	case l.hasStoppedFailing(s):
		return lapse, false
	case min(e.isolated, lapse.Failures) < minFailures: // It is too early to say.
		lapse.State = NotObserved
		return lapse, !lapse.Declined
	}
	return lapse, true
}

// isAwaited reports whether a kind without failures has not been sent since the given time, and may still be.
func (l *Ledger) isAwaited(lapse Lapse, since time.Duration) bool {
	if lapse.Node != "" || lapse.Group == Runs { // Nothing says that each node gets each kind, or that a driver runs again.
		return false
	}
	e := l.find(lapse.Scope)
	if !lapse.ServedBefore || e.answered() >= since {
		return false
	}
	answersSinceAsked := l.around(lapse.Scope).answers - e.aroundAsked
	return answersSinceAsked < askedWithin && l.servesOthers(lapse.Scope, since)
}

// hasStoppedFailing reports whether more than expectedRequests of a kind were due since its last failure, at its usual share of
// the requests around it.
func (l *Ledger) hasStoppedFailing(s Scope) bool {
	e := l.find(s)
	around := l.around(s)
	if around.answers == 0 {
		return false
	}
	answersSinceFailure := around.answers - e.aroundFailed
	due := float64(answersSinceFailure*e.answers) / float64(around.answers)
	return due > expectedRequests
}

// KindFails reports whether some kind of request that was served has since failed so often, each time after others were
// served. Faults seldom do that, so the failures may span several.
func (l *Ledger) KindFails(nodes []string, times int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, kind := range l.kinds {
		for _, node := range append([]string{""}, nodes...) {
			s := Scope{node, kind.Group, kind.Kind}
			e := l.find(s)
			if e.isolated < times {
				continue
			}
			dependsOnRole := l.leaderOnly || !l.servedByAll(kind)
			if node != "" && dependsOnRole {
				continue
			}
			if _, found := l.kindLapse(s, e.served+1); found {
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
		related := other.Group == s.Group || s.Group == Others
		stillServed := e.served > since && len(e.failures) < minFailures
		return related && stillServed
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
	if kind.Group == Runs {
		return true
	}
	return !l.roles.kinds[kind] && !l.neverServedAtSome(kind)
}

func (l *Ledger) neverServedAtSome(kind Scope) bool {
	return slices.ContainsFunc(l.nodes, func(node string) bool {
		e := l.find(Scope{node, kind.Group, kind.Kind})
		neverServed := e.requests > 0 && e.answers == 0
		// A refusal of a request that is not known to read or update is not among the failures.
		mayHaveFailed := len(e.failures) > 0 || kind.Group == Others
		return neverServed && mayHaveFailed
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
