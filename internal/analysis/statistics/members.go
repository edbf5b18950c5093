package statistics

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A MemberChange is that a node joined or left.
type MemberChange struct {
	What string `json:"what"` // "n6 has joined"
	// At is when the cluster had agreed, Took since that was asked for first.
	At   time.Duration `json:"at_ns"`
	Took time.Duration `json:"took_ns"`
	// Operations were invoked meanwhile, of which Unanswered got no answer.
	Operations int `json:"operations"`
	Unanswered int `json:"unanswered"`
}

type memberChanges []MemberChange

func newMemberChanges(run *history.Run) (all memberChanges) {
	return xslices.FilterMap(run.Events, func(e history.Event) (MemberChange, bool) {
		return MemberChange{What: e.Detail, At: e.Time, Took: e.Took}, e.Type == history.Members
	})
}

// add looks at an operation; operations may be told in any order.
func (m memberChanges) add(o *history.Operation) {
	for i := range m {
		if c := &m[i]; c.At-c.Took <= o.Invoke && o.Invoke <= c.At {
			c.Operations++
			if !o.Answered() {
				c.Unanswered++
			}
		}
	}
}
