// Package opclass says what one operation shows about the node that it went to. The ledger, the figures, the pacer and the
// checker all ask [RequestOf], so they agree on what a read, an update and an answer are.
package opclass

import (
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// A Class is a group of operations that a node may serve without the others.
type Class int

// The classes.
const (
	Reads Class = iota
	// Updates include the operations that also read, such as a compare-and-set or a dequeue.
	Updates
	// Undeclared operations are of a user's own kind, of which the workload has not said what it does.
	Undeclared
	// Auxiliary operations neither read nor update, such as the release of a lock or a compaction.
	Auxiliary
)

// Classes lists the classes that have figures.
var Classes = [...]Class{Reads, Updates}

func (c Class) String() string {
	return [...]string{"reads", "updates", "requests", "requests"}[c]
}

// ModelRead is the kind of the operations that a user's Porcupine model declares to be read-only. It has no
// history.Meaning, because the checks for built-in reads do not apply to it.
const ModelRead history.Kind = "read-op"

// A Reply is how a node dealt with a request. It does not depend on the text of the node's error.
type Reply int

// The replies.
const (
	Answered Reply = iota
	Refused        // promptly, and on purpose
	Failed         // promptly, with an unknown outcome
	TimedOut
)

// An Outcome is what a request shows about its class.
type Outcome int

// The outcomes. All but NotServed are answers.
const (
	NotServed Outcome = iota
	Served
	// Idle means that an update was acknowledged, but found nothing to do, as when a queue is empty. A replica that
	// cannot write may still find that.
	Idle
	// Declined means that a precondition did not hold.
	Declined
	// Blocked means that another client held the lock.
	Blocked
)

// A Request is an operation, as far as it shows whether its node served.
type Request struct {
	Node    string
	Class   Class
	Outcome Outcome
	Reply   Reply
	// Conditional marks a compare-and-set or the like. Some systems lack those, and so refuse them all.
	Conditional bool
}

// RequestOf classifies a completed operation of a client that had the given timeout. It returns false if the operation
// went to no node. The timeout affects only the Reply of a request that was not served.
func RequestOf(o *history.Operation, kinds history.Kinds, timeout time.Duration) (Request, bool) {
	if kvop.IsLocal(o.Kind) || kvop.IsUnsupported(o) {
		return Request{}, false
	}
	meaning := kinds.OfOperation(o)
	r := Request{Node: o.Node, Class: classOf(o.Kind, meaning), Reply: replyTo(o, timeout), Conditional: meaning.Compares}
	if r.Reply == Answered {
		r.Outcome = outcomeOfAnswer(o, r.Class, meaning)
	}
	return r, true
}

// Acknowledged reports whether the node did what it was asked, even if that was nothing.
func (r Request) Acknowledged() bool { return r.Outcome == Served || r.Outcome == Idle }

// Measured returns the class in whose figures the request counts. It returns false if the request shows neither that the
// class was served nor that it was not. An undeclared operation may change data, so it counts as an update.
func (r Request) Measured() (Class, bool) {
	if r.Class == Auxiliary {
		return 0, false
	}
	return min(r.Class, Updates), r.Outcome == Served || r.Outcome == NotServed
}

func classOf(kind history.Kind, m history.Meaning) Class {
	switch {
	case m.Updates, m.Reads && m.Grants:
		return Updates
	case m.Reads, kind == ModelRead:
		return Reads
	case m == history.Meaning{}:
		return Undeclared
	}
	return Auxiliary
}

func replyTo(o *history.Operation, timeout time.Duration) Reply {
	switch {
	case o.Answered() || corrupt.Marked(o):
		return Answered
	case o.Complete-o.Invoke >= timeout/2:
		return TimedOut
	case IsRefused(o):
		return Refused
	}
	return Failed
}

func outcomeOfAnswer(o *history.Operation, class Class, m history.Meaning) Outcome {
	switch {
	case class == Reads, corrupt.Marked(o): // The checker reports a wrong value separately.
		return Served
	case o.Outcome != history.OK && o.Kind == history.Acquire:
		return Blocked
	case o.Outcome != history.OK:
		return Declined
	case m.Grants && !m.Granted(o), comparisonFailed(o):
		return Idle
	}
	return Served
}

// comparisonFailed reports whether o is a key-value transaction whose condition did not hold.
func comparisonFailed(o *history.Operation) bool {
	if o.Kind != kv.Transact {
		return false
	}
	asked, err := kvop.ParseRequest(o)
	if err != nil {
		return false
	}
	reply, err := kvop.ParseReply(&asked, o.Output)
	return err == nil && !reply.Succeeded
}

// MayRefuse reports whether a definite error may be the proper answer to a kind for good, as when a shop has sold out.
// Only the built-in reads and updates are known not to be like that.
func MayRefuse(kind history.Kind) bool {
	builtIn := kvop.Kinds.Of(kind)
	return !builtIn.Reads && !builtIn.Updates
}

// Conflict begins the error of an update that a node has refused, but that may still have taken effect.
const Conflict = "conflict with an unknown effect: "

// IsRefused reports whether an operation failed, or ended with a [Conflict].
func IsRefused(o *history.Operation) bool {
	return o.Outcome == history.Fail || o.Outcome == history.Info && strings.HasPrefix(o.Error, Conflict)
}
