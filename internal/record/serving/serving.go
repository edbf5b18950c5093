// Package serving classifies operations and the replies to them. Package service says what they show.
package serving

import (
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/corrupt"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
)

// A Class is a group of operations that a node may serve without the others.
type Class int

// The classes. An operation that both reads and updates is an update.
const (
	Reads Class = iota
	Updates
)

// ModelRead is the kind of the operations that a user's Porcupine model declares to be read-only. It has no
// history.Meaning, because the checks for built-in reads do not apply to it.
const ModelRead history.Kind = "read-op"

// Classes lists all classes.
var Classes = [...]Class{Reads, Updates}

func (c Class) String() string { return [...]string{"reads", "updates"}[c] }

// ClassOf returns the class of an operation, or false if its outcome says nothing about its node: a lock
// may be held, and a system may lack compare-and-set.
func ClassOf(o *history.Operation, kinds history.Kinds) (Class, bool) {
	meaning := kinds.OfOperation(o)
	switch {
	case kvop.IsLocal(o.Kind), kvop.IsUnsupported(o), o.Kind == history.Acquire, meaning.Compares && IsRefused(o):
		return 0, false
	case meaning.Updates, meaning.Reads && meaning.Grants:
		return Updates, true
	}
	return Reads, meaning.Reads
}

// Conflict begins the error of an update that a node has refused, but that may still have taken effect.
const Conflict = "conflict with an unknown effect: "

// IsRefused reports whether an operation failed, or ended with a [Conflict].
func IsRefused(o *history.Operation) bool {
	return o.Outcome == history.Fail || o.Outcome == history.Info && strings.HasPrefix(o.Error, Conflict)
}

// A Reply is how a node dealt with a request. It does not depend on the text of the node's error.
type Reply int

// The replies.
const (
	Answered Reply = iota
	Refused        // promptly, and on purpose
	Failed         // promptly, with an unknown outcome
	TimedOut
)

// ReplyTo returns the reply to an operation, given the clients' timeout.
func ReplyTo(o *history.Operation, timeout time.Duration) Reply {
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
