package service

import (
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// ExpiryLimit returns how long a lock may stay taken without a fault. A system may expire locks in a periodic sweep, or delay
// the next holder on purpose.
func ExpiryLimit(lease time.Duration) time.Duration { return 2*lease + 20*time.Second }

// Locks follows the locks that are still refused after the lease of anyone who may hold them. It only chooses what a trial asks
// for again, so it need not be exact. It is not safe for concurrent use.
type Locks struct {
	lease   time.Duration
	granted map[string]time.Duration // when each lock last may have been
	overdue map[string]bool
	suspect bool // whether any has ever been overdue
}

// NewLocks returns a tracker for locks with the given lease.
func NewLocks(lease time.Duration) *Locks {
	return &Locks{lease: lease, granted: map[string]time.Duration{}, overdue: map[string]bool{}}
}

// Observe adds a completed operation.
func (l *Locks) Observe(o *history.Operation) {
	granted, known := l.granted[o.Key]
	switch {
	case o.Kind != history.Acquire:
	case o.Outcome == history.OK:
		l.granted[o.Key] = o.Complete
		delete(l.overdue, o.Key)
	case o.Outcome == history.Info:
		l.granted[o.Key] = o.Complete
	case o.Answered() && known && o.Invoke > granted+l.lease:
		l.overdue[o.Key] = true
		l.suspect = true
	}
}

// Suspect reports whether any lock has ever been overdue, even if its holder then released it.
func (l *Locks) Suspect() bool { return l.suspect }

// Abandon makes a lock overdue, because its holder will never release it.
func (l *Locks) Abandon(key string) { l.overdue[key] = true }

// Overdue returns one of the overdue locks that were granted by a time: that for which the clocks explain the least delay, with
// that delay. Explained returns the delay for a lock that was granted at some time. The key is "" if there is no such lock.
func (l *Locks) Overdue(by time.Duration, explained func(granted time.Duration) time.Duration) (key string, delay time.Duration) {
	for _, candidate := range slices.Sorted(maps.Keys(l.overdue)) {
		granted := l.granted[candidate]
		if granted > by {
			continue
		}
		if d := explained(granted); key == "" || d < delay {
			key, delay = candidate, d
		}
	}
	return key, delay
}
