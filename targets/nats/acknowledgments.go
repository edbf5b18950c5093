package nats

import (
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// acknowledgments has the time at which the server confirmed the acknowledgment of each message of the work queue.
//
// Until then, NATS may give the message to a second client, for example if a clock has jumped or the leader has changed.
// It confirms both acknowledgments. Only a delivery to a request that began after the confirmation breaks its promise.
type acknowledgments struct {
	mu        sync.Mutex
	confirmed map[uint64]time.Time // by sequence number; it lasts for one trial
}

// acknowledgmentsOf returns those that the clients of a trial's cluster share, or nil.
func acknowledgmentsOf(c cluster.Cluster) *acknowledgments {
	env := runenv.Of(c)
	if env == nil {
		return nil
	}
	return runenv.Keep(env, (*acknowledgments)(nil), func() *acknowledgments { return &acknowledgments{confirmed: map[uint64]time.Time{}} })
}

// claim notes a confirmation, and reports whether the message counts as taken by the request that began at the given time.
func (a *acknowledgments) claim(sequence uint64, began, now time.Time) bool {
	if a == nil {
		return true
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	first, known := a.confirmed[sequence]
	if !known {
		a.confirmed[sequence] = now
	}
	return !known || began.After(first)
}

// Close implements io.Closer for [runenv.Keep].
func (*acknowledgments) Close() error { return nil }
