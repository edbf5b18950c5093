package load

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/corrupt"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

// A lastReply holds the invocation times of the last completed and the last answered operation of one
// kind. Zero means none.
type lastReply struct {
	asked, answered atomic.Int64
	node            atomicString // through which the last answer came
	server          atomicString // which gave it
}

func (s *lastReply) note(operation *history.Operation, answered bool) {
	s.asked.Store(int64(operation.Invoke))
	if answered {
		if s.node.Load() != operation.Node {
			s.node.Store(operation.Node)
		}
		if s.server.Load() != operation.Server() {
			s.server.Store(operation.Server())
		}
		s.answered.Store(int64(operation.Invoke))
	}
}

func (s *lastReply) askedSince(moment time.Duration) bool { return s.asked.Load() > int64(moment) }

func (s *lastReply) answeredSince(moment time.Duration) bool {
	return s.answered.Load() > int64(moment)
}

// services is what one worker has been served.
type services struct {
	all, reads, updates lastReply
	others              lastReply   // that are not known to read or to update
	open                atomic.Bool // an operation waits for its answer
}

func (s *services) note(operation *history.Operation, kinds history.Kinds) {
	if kvop.IsLocal(operation.Kind) {
		return // which no node serves
	}
	s.all.note(operation, operation.Answered() || corrupt.Marked(operation))
	acknowledged := operation.Outcome == history.OK || corrupt.Marked(operation)
	m := kinds.OfOperation(operation)
	if !m.Reads && !m.Updates && operation.Kind != serving.ModelRead {
		s.others.note(operation, operation.Answered())
	}
	if m.Reads {
		s.reads.note(operation, acknowledged)
	}
	refusedLock := operation.Kind == history.Acquire // no other refusal shows that it does not serve
	if m.Updates && (acknowledged || !operation.Answered() || refusedLock) {
		s.updates.note(operation, acknowledged)
	}
}

// A Recovery says how far the cluster is from serving again.
type Recovery struct {
	Waits    bool           // whether a running node, reads or updates have yet to serve
	Unserved []cluster.Node // nodes that are down, or were asked and did not answer
	Down     []string       // those that are down: "n2 has exited"
	Lacks    []string       // requested but not acknowledged: "update", "read"
}

// Recovery returns what running nodes have served since the given time.
func (l *Load) Recovery(since time.Duration) (now Recovery) {
	for _, node := range l.Members.Nodes() {
		var seated, asked, served bool
		for worker, seat := range l.seats {
			if l.Members.Home(worker) == node {
				seated = true
				asked = asked || seat.lately.all.askedSince(since) || seat.lately.open.Load()
				served = served || seat.lately.all.answeredSince(since)
			}
		}
		state := l.Members.State(node)
		switch {
		case state == cluster.Exited:
			now.Down = append(now.Down, node+" has exited")
			now.Unserved = append(now.Unserved, node)
		case state != cluster.Running:
			now.Down = append(now.Down, fmt.Sprintf("%s is %s", node, state))
			now.Unserved = append(now.Unserved, node)
		case seated && !served && !l.LeaderOnly:
			now.Waits = true
			if asked {
				now.Unserved = append(now.Unserved, node)
			}
		}
	}
	for _, kind := range []struct {
		name string
		of   func(*services) *lastReply
	}{
		{"update", func(s *services) *lastReply { return &s.updates }},
		{"read", func(s *services) *lastReply { return &s.reads }},
	} {
		var issued, asked, served bool
		for _, seat := range l.seats {
			of := kind.of(&seat.lately)
			issued = issued || of.asked.Load() > 0
			asked = asked || of.askedSince(since)
			served = served || of.answeredSince(since)
		}
		now.Waits = now.Waits || issued && !served
		if asked && !served {
			now.Lacks = append(now.Lacks, kind.name)
		}
	}
	return now
}

// Unacknowledged returns which of "update" and "read" the workload has issued, but no node of the quorum
// has acknowledged if it was invoked after since. For other workloads, any answer counts.
func (l *Load) Unacknowledged(quorum []cluster.Node, since time.Duration) (missing []string) {
	state := func(of func(*services) *lastReply) (issued, acknowledged bool) {
		for _, seat := range l.seats {
			s := of(&seat.lately)
			issued = issued || s.askedSince(0)
			acknowledged = acknowledged || s.answeredSince(since) && slices.Contains(quorum, s.node.Load())
		}
		return issued, acknowledged
	}
	if issued, acknowledged := state(func(s *services) *lastReply { return &s.updates }); issued && !acknowledged {
		missing = append(missing, "update")
	}
	if issued, acknowledged := state(func(s *services) *lastReply { return &s.reads }); issued && !acknowledged {
		missing = append(missing, "read")
	}
	if _, answered := state(func(s *services) *lastReply { return &s.all }); !answered && len(missing) == 0 {
		missing = append(missing, "operation")
	}
	return missing
}

// Serves implements harness.Stage.Serves.
func (l *Load) Serves(node cluster.Node, within time.Duration) bool {
	since := l.Recorder.Now() - within
	var seated, nodeAnswered, anyAnswered bool
	for worker, seat := range l.seats {
		own, answered := l.Members.Home(worker) == node && !l.LeaderOnly, seat.lately.all.answeredSince(since)
		seated, nodeAnswered, anyAnswered = seated || own, nodeAnswered || own && answered, anyAnswered || answered
	}
	return l.Members.State(node) == cluster.Running && (nodeAnswered || !seated && anyAnswered)
}

// AnsweredSince reports whether the node has answered a request that was invoked after the moment.
func (l *Load) AnsweredSince(node cluster.Node, moment time.Duration) bool {
	return slices.ContainsFunc(l.seats, func(s *seat) bool { return s.lately.all.answeredSince(moment) && s.lately.all.node.Load() == node })
}

// UpdatedSince reports whether an update that was invoked after the moment has been acknowledged.
func (l *Load) UpdatedSince(moment time.Duration) bool {
	return slices.ContainsFunc(l.seats, func(s *seat) bool { return s.lately.updates.answeredSince(moment) })
}

// Updated implements harness.Stage.Updated.
func (l *Load) Updated(within time.Duration) (nodes []cluster.Node) {
	since := max(0, l.Recorder.Now()-within)
	of := func(s *seat) *lastReply { return &s.lately.updates }
	for _, fallback := range []func(*seat) *lastReply{
		func(s *seat) *lastReply { return &s.lately.others },
		func(s *seat) *lastReply { return &s.lately.all },
	} {
		if !slices.ContainsFunc(l.seats, func(s *seat) bool { return of(s).askedSince(0) }) {
			of = fallback
		}
	}
	for _, seat := range l.seats {
		last := of(seat)
		if last.answeredSince(since) {
			nodes = append(nodes, last.server.Load())
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// OnlyServer returns the one node that has answered so far, if clients of other nodes have only
// failed and the target does not declare that. Otherwise it returns "".
func (l *Load) OnlyServer() (only cluster.Node) {
	asked := map[cluster.Node]bool{}
	for worker, seat := range l.seats {
		home := l.Members.Home(worker)
		if seat.lately.all.askedSince(0) {
			asked[home] = true
		}
		if seat.lately.all.answeredSince(0) {
			if only != "" && only != home {
				return ""
			}
			only = home
		}
	}
	if len(asked) < 2 || l.LeaderOnly {
		return ""
	}
	return only
}
