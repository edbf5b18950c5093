package clientload

import (
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A plannedStep is an operation and the time at which it is due.
type plannedStep struct {
	operation  history.Operation
	due        time.Duration
	deferrable bool
}

// A delegation is an operation that one worker invokes for another.
type delegation struct {
	operation history.Operation
	done      chan *history.Operation // receives it when it is over
}

// A waiter is a worker whose next operation is not due yet.
type waiter struct {
	node  cluster.Node
	index int // in waiters.all, or -1 once it has been claimed
	inbox chan *delegation
}

// waiters are the workers that can take a delegation.
type waiters struct {
	mu     sync.Mutex
	all    []*waiter
	cursor int
}

// maxCandidates limits the search for a waiter, which would otherwise visit all workers of a single node.
const maxCandidates = 32

func (ws *waiters) add(w *waiter) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	w.index, ws.all = len(ws.all), append(ws.all, w)
}

// withdraw removes a waiter. It returns false if that has been claimed, and so has a delegation in its inbox.
func (ws *waiters) withdraw(w *waiter) bool {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	if w.index < 0 {
		return false
	}
	ws.remove(w)
	return true
}

func (ws *waiters) remove(w *waiter) {
	last := ws.all[len(ws.all)-1]
	ws.all[w.index], last.index = last, w.index
	ws.all, w.index = ws.all[:len(ws.all)-1], -1
}

// offer gives the delegation to a waiter at a suitable node, and reports whether there was one.
func (ws *waiters) offer(d *delegation, suits func(cluster.Node) bool) bool {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for range min(len(ws.all), maxCandidates) {
		ws.cursor = (ws.cursor + 1) % len(ws.all)
		if w := ws.all[ws.cursor]; suits(w.node) {
			ws.remove(w)
			w.inbox <- d
			return true
		}
	}
	return false
}

// delegate has a worker at a suitable node invoke the operation, and waits until that is over or the round ends.
// It returns false if no such worker is waiting.
func (s *seat) delegate(r *Round, operation history.Operation, suits func(cluster.Node) bool) bool {
	d := &delegation{operation, make(chan *history.Operation, 1)}
	if !s.load.waiting.offer(d, suits) {
		return false
	}
	select {
	case s.previous = <-d.done:
		r.End(s.previous)
	case <-r.ctx.Done():
		r.End(nil)
	}
	return true
}

// await waits until the step is due and admitted, or another worker delegates an operation, and makes that the round's
// operation. It returns false if the round ends first.
func (s *seat) await(r *Round, step plannedStep) bool {
	r.operation, r.try = step.operation, 1
	for {
		// A worker takes no delegation in the final rounds, if only the leader serves, or if its node may keep
		// the other worker waiting.
		if wait := step.due - r.now(); wait <= 0 || r.tries > 1 || s.load.LeaderOnly || s.unanswered > 0 {
			r.sleep(wait)
		} else {
			r.delegate = s.awaitDelegation(r, wait)
			if r.delegate != nil {
				r.operation, r.planned = r.delegate.operation, step
			}
		}
		if r.ctx.Err() != nil {
			r.End(nil)
			return false
		}
		if r.delegate != nil || s.load.admits(step) {
			return true
		}
		step.due = r.now() + s.load.deferral()
	}
}

// awaitDelegation waits at most that long for a delegation, and returns nil if none has come.
func (s *seat) awaitDelegation(r *Round, wait time.Duration) *delegation {
	w := &r.waiter
	if w.inbox == nil {
		w.inbox = make(chan *delegation, 1)
	}
	w.node = s.node
	s.load.waiting.add(w)
	r.timer.Reset(wait)
	select {
	case d := <-w.inbox:
		return d
	case <-r.timer.C:
	case <-r.ctx.Done():
	}
	if s.load.waiting.withdraw(w) {
		return nil
	}
	return <-w.inbox
}
