package leading

import (
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/execution/pacing"
	"github.com/rashomon-io/rashomon/internal/record/leadership"
)

// handover is how long two nodes may lead before that is worth a warning.
const handover = time.Second

// Rivals looks for several leaders in the queries that a trial makes anyway.
type Rivals struct {
	Together func(a, b cluster.Node) bool
	Recorder *recording.Recorder

	mu       sync.Mutex
	since    map[[2]cluster.Node]time.Duration // for each pair of the last answer
	reported bool
}

// Note takes the claims of one answer, and records the first pair that has lasted. It may be called concurrently.
func (r *Rivals) Note(claims []pacing.Leadership) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, earlier := r.Recorder.Now(), r.since
	r.since = map[[2]cluster.Node]time.Duration{}
	for _, a := range claims {
		for _, b := range claims {
			if r.reported || a.Node == "" || a.Node >= b.Node || a.Shard != b.Shard || !r.Together(a.Node, b.Node) {
				continue
			}
			pair := [2]cluster.Node{a.Node, b.Node}
			since, seen := earlier[pair]
			if !seen {
				since = now
			}
			if r.since[pair], r.reported = since, now-since >= handover; r.reported {
				r.Recorder.Event(history.Event{Type: leadership.RivalsEvent, Nodes: pair[:]})
			}
		}
	}
}
