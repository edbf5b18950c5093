package service

import (
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// SilenceLimit returns how long a node that must always answer may answer no reads, or no updates. A real machine may be busy for
// a moment, and a simulated disk may have a few of its slowest syncs in a row.
func SilenceLimit(virtual bool, syncTime time.Duration) time.Duration {
	const syncs = 100
	if virtual {
		return max(500*time.Millisecond, syncs*syncTime)
	}
	return time.Second
}

// Patience returns how long such a node is given for a request after one has timed out, so that it can work off what the
// clients have sent. It returns 0 if the usual timeout is enough for that.
func Patience(virtual bool, syncTime, timeout time.Duration) time.Duration {
	const backlog = 200 // syncs
	patience := SilenceLimit(virtual, syncTime) - timeout
	if virtual {
		patience = max(patience, backlog*syncTime)
	}
	if patience < timeout {
		return 0
	}
	return max(patience, 2*timeout)
}

// A Silence is a series of requests that one node did not answer, not even with a proper refusal.
type Silence struct {
	Class       opclass.Class
	Requests    int
	First, Last history.Operation

	confirmed bool // by a request that did not just end at the usual timeout
}

// exceeds reports whether the silence is too long. Requests that all failed at once may have shared a connection.
func (s *Silence) exceeds(limit time.Duration) bool {
	atOnce := s.Last.Invoke <= s.First.Complete
	return s.confirmed && s.Requests >= minFailures && !atOnce && s.span().Length() >= limit
}

func (s *Silence) span() Span { return Span{s.First.Invoke, s.Last.Complete} }

func (s *Silence) add(class opclass.Class, o *history.Operation) {
	if s.Requests == 0 {
		s.Class = class
		s.First = *o
	}
	s.Requests++
	s.Last = *o
}

// Silences returns each node's first silence after the warm-up that reached the limit, and the number of answers. It leaves out
// overload, and the spans that exempt returns in the order of their beginnings. If the clients had [Patience], requests that ended
// at the usual timeout prove nothing by themselves.
func Silences(run *history.Run, limit time.Duration, patient bool, exempt func(node string) []Span) (found []Silence, answers int) {
	record := sync.OnceValue(func() *Record { return Of(run) })
	nodes := map[string]*nodeService{}
	for _, node := range run.Nodes() {
		nodes[node] = &nodeService{exempt: exempt(node), lastUse: map[int]time.Duration{}}
	}
	begin := run.PhaseBegins(history.Faults)
	end := min(run.PhaseBegins(history.Settling), run.PhaseBegins(history.Final))
	for o := range run.History.Each() {
		node := nodes[o.Node]
		q, sent := opclass.RequestOf(o, run.Manifest.Kinds, run.Manifest.Timeout)
		if !sent || node == nil || o.Invoke >= end {
			continue
		}
		mayLackKind := q.Conditional && opclass.IsRefused(o)
		if mayLackKind || !slices.Contains(opclass.Classes[:], q.Class) {
			continue
		}
		answered := q.Reply == opclass.Answered
		if !node.mustAnswer(o, answered) || o.Invoke < begin {
			continue
		}
		current := &node.silences[q.Class]
		if answered {
			answers++
			*current = Silence{}
			continue
		}
		current.add(q.Class, o)
		current.confirmed = current.confirmed || !patient || !endedAt(run.Manifest.Timeout, o)
		if !current.exceeds(limit) {
			continue
		}
		overloadEnd := record().OverloadEnds(q.Class, []string{o.Node}, current.span())
		if overloadEnd <= o.Complete-limit {
			found = append(found, *current)
			delete(nodes, o.Node)
		}
	}
	return found, answers
}

// endedAt reports whether a request seems to have been ended by the timeout. Some clients give up shortly before that.
func endedAt(timeout time.Duration, o *history.Operation) bool {
	waited := o.Complete - o.Invoke
	return waited >= timeout*4/5 && waited < timeout*3/2
}

// A nodeService is the state of one node while its operations are read in order.
type nodeService struct {
	exempt   []Span // those that have not ended, ordered by From
	up       bool   // whether it has answered since the last of them
	silences [len(opclass.Classes)]Silence

	restored time.Duration         // when the last exemption ended
	lastUse  map[int]time.Duration // when each process last sent it a request
}

// mustAnswer reports whether the operation counts. After an exemption they do again from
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
