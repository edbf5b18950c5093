package trial

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/service"
	"github.com/rashomon-io/rashomon/internal/record/serving"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
)

// A node breaks history.OnEveryNode if it answers no reads, or no updates, for this long. A real machine
// may be busy for a moment.
const (
	maxOutage        = time.Second
	maxVirtualOutage = 500 * time.Millisecond
	// maxOutageSyncs allows for a few of the simulation's slowest syncs in a row.
	maxOutageSyncs = 100
)

func outageLimit(run *history.Run) time.Duration {
	if run.Manifest.Virtual {
		return max(maxVirtualOutage, maxOutageSyncs*run.Manifest.SyncTime)
	}
	return maxOutage
}

// HadLongOutage reports whether some node was out of reach for so long that another one which waited for it
// would have broken history.OnEveryNode.
func HadLongOutage(run *history.Run) bool {
	enough := max(outageLimit(run), 2*run.Manifest.Timeout)
	began := map[int]time.Duration{}
	for _, e := range run.Events {
		if family := e.Of(); e.Type == history.Inject && (family.Away || family.Cuts && !e.OnlyClients()) {
			began[e.Fault] = e.Time
		}
		if from, found := began[e.Fault]; found && e.Type == history.Heal && e.Time-from >= enough {
			return len(run.Nodes()) > 1
		}
	}
	return false
}

// EveryNodeAnswers checks a claim of history.OnEveryNode. It returns the first violation of each node,
// and the number of answers that the promise required.
func EveryNodeAnswers(run *history.Run) (violations []anomaly.Violation, answers int) {
	if policy.Of(run.Manifest.Claim).Available() != history.OnEveryNode || !run.IsTrial() {
		return nil, 0
	}
	limit, record := outageLimit(run), sync.OnceValue(func() *service.Record { return service.Of(run) })
	nodes := map[string]*nodeService{}
	for _, node := range run.Nodes() {
		nodes[node] = &nodeService{exempt: exemptions(run, node), lastUse: map[int]time.Duration{}}
	}
	begin := run.PhaseBegins(history.Faults)
	end := min(run.PhaseBegins(history.Settling), run.PhaseBegins(history.Final))
	for o := range run.History.Each() {
		node := nodes[o.Node]
		class, ok := serving.ClassOf(o, run.Manifest.Kinds)
		if o.Kind == history.Acquire { // that the lock is held is an answer too
			class, ok = serving.Updates, true
		}
		if !ok || node == nil || o.Invoke >= end {
			continue
		}
		answered := serving.ReplyTo(o, run.Manifest.Timeout) == serving.Answered
		if !node.mustAnswer(o, answered) || o.Invoke < begin {
			continue
		}
		current := &node.outages[class]
		if answered {
			answers++
			*current = outage{}
			continue
		}
		current.add(o)
		if current.exceeds(limit) && record().OverloadEnds(class, []string{o.Node}, service.Span{From: current.first.Invoke, To: o.Complete}) <= o.Complete-limit {
			violations = append(violations, current.violation(run, class))
			delete(nodes, o.Node)
		}
	}
	return violations, answers
}

// A nodeService is the state of one node while its operations are read in order.
type nodeService struct {
	exempt  []sentence.Span // those that have not ended, ordered by From
	up      bool            // whether it has answered since the last of them
	outages [len(serving.Classes)]outage

	restored time.Duration         // when the last exemption ended
	lastUse  map[int]time.Duration // when each process last sent it a request
}

// mustAnswer reports whether the promise covers the operation. After an exemption it applies again from
// the node's first answer, because starting and reconnecting take time. A client's first request may fail even
// later, because only then does it notice that its connection has ended.
func (n *nodeService) mustAnswer(o *history.Operation, answered bool) bool {
	for len(n.exempt) > 0 && n.exempt[0].To < o.Invoke {
		*n = nodeService{exempt: n.exempt[1:], restored: max(n.restored, n.exempt[0].To), lastUse: n.lastUse}
	}
	used, connected := n.lastUse[o.Process]
	n.lastUse[o.Process] = o.Invoke
	if len(n.exempt) > 0 && n.exempt[0].From <= o.Complete {
		return false
	}
	n.up = n.up || answered
	oldConnection := connected && used < n.restored
	return n.up && (answered || !oldConnection)
}

// exemptions returns the periods in which the node need not answer, in the order of their beginnings.
func exemptions(run *history.Run, node string) (spans []sentence.Span) {
	active := map[int]int{} // from a fault's number to its index in spans
	for _, e := range run.Events {
		span := sentence.Span{From: e.Time - e.Took, To: e.Time}
		switch e.Type {
		case history.Heal:
			if i, found := active[e.Fault]; found {
				spans[i].To = e.Time
			}
		case history.Stall, history.Stop, history.Members:
			spans = append(spans, span)
		case history.Inject, history.Trouble, history.Crash:
			if !disables(e, node) {
				continue
			}
			if e.Type == history.Inject && !e.Of().Instant {
				active[e.Fault] = len(spans)
				span.To = history.Never
			}
			spans = append(spans, span)
		}
	}
	slices.SortStableFunc(spans, func(a, b sentence.Span) int { return cmp.Compare(a.From, b.From) })
	return spans
}

// disables reports whether an event affects the node's process, its disk or its links to clients.
func disables(e history.Event, node string) bool {
	switch e.Of().On {
	case history.OnClocks:
		return false
	case history.OnLinks:
		return slices.ContainsFunc(e.Directed(), func(l history.Link) bool { return l.OfClients() && (l.From == node || l.To == node) })
	}
	return slices.Contains(e.Nodes, node)
}

// An outage is a series of unanswered requests to one node.
type outage struct {
	requests    int
	first, last history.Operation
}

func (u *outage) add(o *history.Operation) {
	if u.requests == 0 {
		u.first = *o
	}
	u.requests++
	u.last = *o
}

// exceeds reports whether the outage is too long. Requests that all failed at once may have shared a connection.
func (u *outage) exceeds(limit time.Duration) bool {
	return u.requests >= minUnanswered && u.last.Invoke > u.first.Complete && u.last.Complete-u.first.Invoke >= limit
}

func (u *outage) violation(run *history.Run, class serving.Class) anomaly.Violation {
	span := sentence.Span{From: u.first.Invoke, To: u.last.Complete}
	faults := sentence.Faults(run, span, u.last.Node)
	return anomaly.Violation{Anomaly: anomaly.NoProgress, Time: span.To, Circumstances: faults, Sentence: fmt.Sprintf(
		"Every running node must answer, but %s answered none of %d %s from %s to %s%s; example error: %s.",
		u.last.Node, u.requests, class, sentence.Seconds(span.From), sentence.Seconds(span.To), faults, sentence.OneLine(u.last.Error))}
}
