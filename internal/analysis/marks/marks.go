// Package marks records and recognizes the facts that the formats of a run have no field for. Some are stored
// only as a sentence, whose writer and reader are then side by side. Stored runs stay readable, so the words that a reader
// looks for must not change.
package marks

import (
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
)

// refusal follows the cause in the reason of a fault that was refused. Stored runs depend on this text.
const refusal = ": unsupported operation"

// Refused marks an event's reason as that of a fault that was refused, unless it already has the mark.
func Refused(reason string) string {
	if strings.Contains(reason, refusal) {
		return reason
	}
	return reason + refusal
}

// Refusal reports whether an event's reason says that the fault was refused, and returns the cause.
func Refusal(reason string) (cause string, refused bool) {
	cause, _, refused = strings.Cut(reason, refusal)
	return cause, refused
}

// Reset is the mode of a lost reply whose connection was reset at once.
const Reset = "reset"

// AlreadyFailed is 1 in the event of a stop that killed a dependency, if an assertion had failed by then.
const AlreadyFailed history.Counter = "already_failed"

// These are the modes of a history.Crash that was an ordinary exit.
const (
	Restarted    = "restarted"    // by the node's restart policy
	Unsupervised = "unsupervised" // the node has no policy
	Exhausted    = "exhausted"    // its policy allows no further restart
)
