package clientload

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// A call is one try of an operation. One goroutine runs it and another may abandon it. The first to
// finish takes over the seat.
type call struct {
	seat      *seat
	round     *Round
	operation history.Operation
	timeout   time.Duration
	server    atomicString // as reported to ServedBy
	err       error        // of the client; the owner of the seat sets it

	ctx      context.Context // ends with the timeout
	origin   cluster.Node    // where the client is located
	heldBack atomic.Bool     // whether it timed out at a partition

	mu    sync.Mutex
	taken bool // the call has returned or was abandoned
}

// take reports whether the caller is the first to finish the call, and so owns the seat.
func (c *call) take() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	first := !c.taken
	c.taken = true
	return first
}

// run invokes the operation and records it. It returns false if the call was abandoned.
func (c *call) run() bool {
	s := c.seat
	s.follow()
	s.stayOnSide()
	s.load.hung.Add(1)
	defer s.load.hung.Done()
	parent := c.round.ctx
	if s.host == nil { // A worker's round does not cancel ctx, so that open calls finish at the end of a phase.
		parent = context.WithoutCancel(parent)
	}
	ctx, cancel := context.WithTimeout(context.WithValue(parent, callKey{}, c), c.timeout)
	defer cancel()
	c.ctx, c.origin = ctx, s.home
	c.operation = c.round.operation
	c.operation.Process, c.operation.Node = s.process, s.node
	if s.load.unrecorded.Load() {
		c.operation.Invoke = s.load.Recorder.Now()
	} else {
		s.lane.Invoke(&c.operation)
	}
	s.calling.Store(true)
	client, asked := s.session, c.operation // copied, because another goroutine may take over the seat
	asked.Key = s.load.KeyPrefix + asked.Key
	watch := time.AfterFunc(c.timeout+guard.Grace, c.abandon)
	output, err := c.invoke(c.confined(), client, asked)
	watch.Stop()
	if !c.take() {
		return false
	}
	c.err = err
	session.Conclude(&c.operation, output, err)
	c.operation.ServedBy = c.servedBy()
	s.complete(&c.operation)
	return true
}

// invoke calls the session's client, after opening one if there is none.
func (c *call) invoke(ctx context.Context, present *session.Session, operation history.Operation) (output history.Value, err error) {
	defer c.guard(&err)
	if key := c.seat.load.KeyPrefix; key != "" && operation.Key == key {
		err = &UnkeyedError{c.seat.load.Workload, operation.Kind}
		c.seat.load.Guard.Fail(err)
		return history.Value{}, session.Definite(err) // nothing was sent
	}
	if present != nil {
		return present.Invoke(ctx, operation)
	}
	opened, err := c.seat.load.Open(ctx, operation.Node)
	if err != nil {
		return history.Value{}, session.Definite(err) // nothing was sent
	}
	if !c.adopt(opened) {
		opened.Close()
		return history.Value{}, nil // the call was abandoned
	}
	return opened.Invoke(ctx, operation)
}

// An UnkeyedError ends a trial whose workload would touch other data in an attached cluster.
type UnkeyedError struct {
	workload string
	kind     history.Kind
}

func (u *UnkeyedError) Error() string {
	return fmt.Sprintf("the %s workload has an operation without a key (%s), but every key in an attached cluster needs a prefix; choose a workload whose operations all have keys, such as register", u.workload, u.kind)
}

// guard is like Guard.Recover, but describes the call only if it panics.
func (c *call) guard(err *error) {
	if value := recover(); value != nil {
		*err = c.seat.load.Guard.Panicked(DescribeCall(&c.operation), value)
	}
}

// DescribeCall names the client call of an operation.
func DescribeCall(o *history.Operation) string {
	what := fmt.Sprintf("%s %s via %s", o.Kind, o.Key, o.Node)
	if marks.IsProbe(o) {
		what += ", which tests a key that was never written; " + marks.WithoutProbes
	}
	return "a client call (" + what + ")"
}

// adopt gives the session to the seat, unless the call has been abandoned.
func (c *call) adopt(opened *session.Session) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.taken {
		c.seat.session = opened
	}
	return !c.taken
}

// abandon ends a call that has not returned, and continues the round.
func (c *call) abandon() {
	if !c.take() {
		return
	}
	s, operation := c.seat, c.operation
	operation.Outcome, operation.ServedBy = history.Info, c.servedBy()
	operation.Error = fmt.Sprintf("abandoned: the client did not return within %v", c.timeout+guard.Grace)
	s.complete(&operation)
	if s.host != nil {
		c.err = errors.New(operation.Error)
		c.round.End(&operation)
		return
	}
	s.run(c.round, &operation)
}

// callKey is the context key of a call.
type callKey struct{}

// ServedBy implements harness.ServedBy.
func ServedBy(ctx context.Context, node cluster.Node) {
	if c, ok := ctx.Value(callKey{}).(*call); ok {
		c.server.Store(node)
		c.awaitRoute(node)
	}
}

// servedBy returns the value of the operation's ServedBy field.
func (c *call) servedBy() cluster.Node {
	if c.heldBack.Load() && !c.operation.Answered() {
		return ""
	}
	node := c.server.Load()
	if node == "" || node == c.operation.Node || !slices.Contains(c.seat.load.Members.Nodes(), node) {
		return ""
	}
	return node
}
