package settle

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
)

// newestUpdates is how many of the last acknowledged updates must have arrived before a system no longer counts as slow.
const newestUpdates = 20

// A Shortfall describes the updates that the reads of a round lack, for deciding whether they may still arrive.
type Shortfall struct {
	// Recent means that one of them is among the newest updates, or cannot be identified. The system may then only be slow.
	Recent bool
	// Withdrawn means that an earlier read had shown one of them.
	Withdrawn bool
	// Unopposed means that no other update competes with one of them, so it cannot have lost a conflict.
	Unopposed bool
}

// add notes what a read lacks. The newest updates are those that were acknowledged from the given time on.
func (s *Shortfall) add(r *account.Read, gap account.Gap, newest time.Duration) {
	if gap.Count == 0 {
		return
	}
	object := r.Object
	if object.Shape != account.Register && object.Shape != account.Collection {
		s.Recent = true
		return
	}
	for _, u := range gap.Updates {
		s.Recent = s.Recent || u.Complete >= newest
		if object.Shape == account.Register {
			s.Withdrawn = s.Withdrawn || object.WasRead(u)
			s.Unopposed = s.Unopposed || len(r.Values) == 0
		} else {
			s.Unopposed = s.Unopposed || !object.HasRemoval(u.Value)
		}
	}
}

// acknowledgements has the times at which the newest updates were acknowledged.
type acknowledgements struct {
	times [newestUpdates]time.Duration
	next  int
}

func (a *acknowledgements) add(o *history.Operation) {
	a.times[a.next] = o.Complete
	a.next = (a.next + 1) % newestUpdates
}

// first returns the time of the oldest, or 0 if there have been too few.
func (a *acknowledgements) first() time.Duration { return a.times[a.next] }
