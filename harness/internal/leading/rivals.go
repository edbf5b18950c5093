package leading

import (
	"fmt"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// handover is how long two nodes may lead before that is recorded. A new leader may report its predecessor's term for a moment.
const handover = time.Second

// Rivals looks for several leaders in the queries that a trial makes anyway. Its methods may be called concurrently.
type Rivals struct {
	Together func(a, b cluster.Node) bool
	Recorder *recording.Recorder
	// ComparesTerms means that two leaders in one term are a violation. Otherwise they may lead shards that have no names.
	ComparesTerms bool

	mu       sync.Mutex
	since    map[rivalry]time.Duration // for each one of the last answer
	reported map[history.EventType]bool
}

// A rivalry is two nodes that lead one shard. Its term is zero unless that is the same, too.
type rivalry struct {
	nodes [2]cluster.Node
	shard string
	term  uint64
}

func (r rivalry) event() history.Event {
	if r.term == 0 {
		return history.Event{Type: leadership.RivalsEvent, Nodes: r.nodes[:]}
	}
	term := fmt.Sprint("term ", r.term)
	if r.shard != "" {
		term += " of shard " + r.shard
	}
	return history.Event{Type: leadership.SharedTermEvent, Mode: leadership.Answered, Nodes: r.nodes[:], Detail: term}
}

// of returns the rivalries among the claims of one answer.
func (r *Rivals) of(claims []pacing.Leadership) (all []rivalry) {
	for _, a := range claims {
		for _, b := range claims {
			if a.Node == "" || a.Node >= b.Node { // each pair once
				continue
			}
			if a.Shard != b.Shard || !r.Together(a.Node, b.Node) {
				continue
			}
			found := rivalry{nodes: [2]cluster.Node{a.Node, b.Node}, shard: a.Shard}
			if r.ComparesTerms && a.Term == b.Term {
				found.term = a.Term
			}
			all = append(all, found)
		}
	}
	return all
}

// Has reports whether several nodes lead one shard in an answer.
func (r *Rivals) Has(claims []pacing.Leadership) bool { return len(r.of(claims)) > 0 }

// Note takes the claims of one answer, and records the first rivalry of each kind that has lasted.
func (r *Rivals) Note(claims []pacing.Leadership) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, earlier := r.Recorder.Now(), r.since
	r.since = map[rivalry]time.Duration{}
	if r.reported == nil {
		r.reported = map[history.EventType]bool{}
	}
	for _, found := range r.of(claims) {
		since, seen := earlier[found]
		if !seen {
			since = now
		}
		r.since[found] = since
		if event := found.event(); now-since >= handover && !r.reported[event.Type] {
			r.reported[event.Type] = true
			r.Recorder.Event(event)
		}
	}
}

// InDoubt reports whether two nodes led one term in the last answer, so that further queries could prove a violation.
func (r *Rivals) InDoubt() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for found := range r.since {
		if found.term > 0 {
			return !r.reported[leadership.SharedTermEvent]
		}
	}
	return false
}
