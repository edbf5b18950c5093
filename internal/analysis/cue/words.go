package cue

import (
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// Describe puts the event of a cue into words.
func Describe(e history.Event) string {
	nodes := plural.And(e.Nodes)
	switch Of(e) {
	case Begin:
		return e.Detail + " begins"
	case End:
		if e.Reason != "" {
			return "the episode did not take effect"
		}
		return "the episode ends"
	case Full:
		return "clients send at the full rate"
	case Light:
		return "clients send only around faults, and in short pulses"
	case Away:
		return "the victims are " + nodes
	case Delete:
		return "deleting old keys via " + nodes
	case Ask:
		return "reads wait at " + nodes
	case Poll:
		return "reading via " + nodes + " until there is an answer"
	case Read:
		return "reading the data via the new leader " + nodes
	case Unread:
		return "could not make " + strings.Join(e.Nodes, " or ") + " the leader"
	}
	return "the episodes are over"
}
