package harness

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/corrupt"
)

// A service is what operations of some sort got lately: when, since the run began,
// the last one that has completed was invoked, and the last one that was answered.
// Zero means none.
type service struct {
	asked, answered atomic.Int64
	node            atomicString // through which the last answer came
}

func (s *service) note(operation *history.Operation, answered bool) {
	s.asked.Store(int64(operation.Invoke))
	if answered {
		if s.node.Load() != operation.Node {
			s.node.Store(operation.Node)
		}
		s.answered.Store(int64(operation.Invoke))
	}
}

func (s *service) askedSince(moment time.Duration) bool { return s.asked.Load() > int64(moment) }

func (s *service) answeredSince(moment time.Duration) bool { return s.answered.Load() > int64(moment) }

// services are one seat's.
type services struct {
	all, reads, updates service
	open                atomic.Bool // an operation waits for its answer
}

func (s *services) note(operation *history.Operation, kinds history.Kinds) {
	if operation.Kind == history.Use {
		return // which no node serves
	}
	s.all.note(operation, operation.Answered() || corrupt.Marked(operation))
	acknowledged := operation.Outcome == history.OK || corrupt.Marked(operation)
	m := kinds.OfOperation(operation)
	if m.Reads {
		s.reads.note(operation, acknowledged)
	}
	refusedLock := operation.Kind == history.Acquire // no other refusal shows that it does not serve
	if m.Updates && (acknowledged || !operation.Answered() || refusedLock) {
		s.updates.note(operation, acknowledged)
	}
}

// A recovery is how far the cluster is.
type recovery struct {
	waits    bool           // something has not served that may still come
	unserved []cluster.Node // that are down, or were asked in vain
	down     []string       // of these: "n2 has exited"
	lacks    []string       // asked for in vain: "update", "read"
}

// recovery returns what has been served since the moment, through nodes that run
// now.
func (r *run) recovery(since time.Duration) (now recovery) {
	for _, node := range r.cluster.Nodes() {
		var seated, asked, served bool
		for worker, seat := range r.load.seats {
			if r.members.Home(worker) == node {
				seated = true
				asked = asked || seat.lately.all.askedSince(since) || seat.lately.open.Load()
				served = served || seat.lately.all.answeredSince(since)
			}
		}
		state := r.cluster.State(node)
		switch {
		case state == cluster.Exited:
			now.down = append(now.down, node+" has exited")
			now.unserved = append(now.unserved, node)
		case state != cluster.Running:
			now.down = append(now.down, fmt.Sprintf("%s is %s", node, state))
			now.unserved = append(now.unserved, node)
		case seated && !served && !r.Target.LeaderOnly:
			now.waits = true
			if asked {
				now.unserved = append(now.unserved, node)
			}
		}
	}
	for _, kind := range []struct {
		name string
		of   func(*services) *service
	}{
		{"update", func(s *services) *service { return &s.updates }},
		{"read", func(s *services) *service { return &s.reads }},
	} {
		var issued, asked, served bool
		for _, seat := range r.load.seats {
			of := kind.of(&seat.lately)
			issued = issued || of.asked.Load() > 0
			asked = asked || of.askedSince(since)
			served = served || of.answeredSince(since)
		}
		now.waits = now.waits || issued && !served
		if asked && !served {
			now.lacks = append(now.lacks, kind.name)
		}
	}
	return now
}

// startingProbe is the pause between tests for whether unserved nodes are still starting.
const startingProbe = 5 * time.Second

// awaitRecovery waits, within the recovery timeout, until every node has served what was
// invoked after the healing, and an update and a read have been acknowledged, as far
// as the workload has them. What has not is recorded. Nothing brings a node back that
// is down, so that is not waited for. The default timeout begins when the restarted nodes
// listen, for which they have the start timeout.
func (r *run) awaitRecovery(ctx context.Context, healed time.Duration) {
	const reserve = closeReserve + checkReserve + finalReserve
	poll := time.NewTicker(10 * time.Millisecond)
	defer poll.Stop()
	deadline, probed, outOfTime := healed+r.recoveryTimeout(), healed, false
	var reached recovery
	var starting []cluster.Node
	for {
		now := r.recorder.Now()
		if reached = r.recovery(healed); !reached.waits {
			starting = nil
			break
		}
		r.load.calibration.BackOff(now - healed)
		if now >= min(deadline, probed+startingProbe) {
			probed, starting = now, r.stillStarting(ctx, reached.unserved)
			if len(starting) > 0 && r.Timeouts.Recovery == 0 {
				deadline = now + r.recoveryTimeout()
				if now >= healed+r.startTimeout() {
					break
				}
			}
		}
		if outOfTime = now < deadline && r.atMost(time.Second, reserve) <= 0; now >= deadline || outOfTime {
			break
		}
		select {
		case <-poll.C:
		case <-r.load.done: // the workload has no more operations
			return
		case <-ctx.Done():
			return
		}
	}
	took := r.recorder.Now() - healed
	if ctx.Err() != nil || len(reached.unserved)+len(reached.lacks) == 0 {
		return
	}
	excuses := reached.down
	switch {
	case outOfTime:
		excuses = append([]string{"because " + errOutOfTime.Error()}, excuses...)
	case len(starting) > 0:
		limit := r.describeTimeout("Start", r.startTimeout())
		if r.Timeouts.Recovery > 0 {
			limit = r.describeTimeout("Recovery", r.Timeouts.Recovery)
		}
		excuses = append(excuses, fmt.Sprintf("because %s may still be starting: no port was open within %s", strings.Join(starting, " "), limit))
	}
	event := history.Event{Type: history.Unserved, Nodes: reached.unserved, Took: took, Reason: strings.Join(excuses, ", ")}
	if len(reached.lacks) > 0 {
		event.Detail = "no " + strings.Join(reached.lacks, " and no ") + " was acknowledged"
	}
	r.recorder.Event(event)
	r.tell("%.1f s into the recovery phase, %s", took.Seconds(), unservedText(event))
}

func unservedText(event history.Event) string {
	var parts []string
	if len(event.Nodes) > 0 {
		parts = append(parts, "still not serving: "+strings.Join(event.Nodes, " "))
	}
	for _, part := range []string{event.Detail, event.Reason} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, "; ")
}
