package clientload

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A Generator returns a worker's next step, or false if there are no more. previous is the worker's last
// completed operation, or nil.
type Generator func(r *Round, now time.Duration, previous *history.Operation) (next Step, ok bool)

// A Step is an operation and how to invoke it.
type Step struct {
	Operation history.Operation
	Wait      time.Duration // before the invocation
	// Elsewhere has a waiting worker at another node invoke the operation at once, if there is one.
	Elsewhere bool
	// Deferrable lets the operation wait until the load's Focus admits it.
	Deferrable bool
}

// A Round is one worker's run through a generator. Each operation is tried until it succeeds, at most
// tries times. If patience is positive, the worker moves to another node when its own is down or answers
// nothing for that long. If no node answers, only one key may be at fault, so the remaining operations
// are tried once each, until their failures have taken that long too.
type Round struct {
	ctx       context.Context
	stop      context.CancelFunc // ends all seats' rounds
	now       func() time.Duration
	generator Generator
	tries     int
	patience  time.Duration
	ended     func()

	operation history.Operation          // the current one
	try       int                        // of it, from 1
	arrived   time.Duration              // at the seat's node; 0 before the first operation
	moves     int                        // from node to node
	stranded  bool                       // no other node is left to move to
	wasted    time.Duration              // on unanswered operations since then
	retires   bool                       // the process ends before the next operation
	over      []func(*history.Operation) // called when the operation is over

	timer    *time.Timer
	waiter   waiter
	planned  plannedStep // the worker's own next operation, while it invokes another worker's
	delegate *delegation // that operation
}

// Now returns the time since the run began.
func (r *Round) Now() time.Duration { return r.now() }

// Done returns a channel that is closed when the round ends.
func (r *Round) Done() <-chan struct{} { return r.ctx.Done() }

// AfterOperation registers f to be called once, by the next End.
func (r *Round) AfterOperation(f func(*history.Operation)) { r.over = append(r.over, f) }

// End reports that the current operation is over. It is nil if it was never invoked.
func (r *Round) End(operation *history.Operation) {
	for _, f := range r.over {
		f(operation)
	}
	r.over = nil
}

// sleep waits that long. It returns false if the round ends first.
func (r *Round) sleep(d time.Duration) bool {
	if d <= 0 {
		return r.ctx.Err() == nil
	}
	r.timer.Reset(d)
	select {
	case <-r.timer.C:
		return true
	case <-r.ctx.Done():
		return false
	}
}

// Retire closes the worker's client before its next operation, which a new process then invokes. Only the generator may call it.
func (r *Round) Retire() { r.retires = true }
