package phases

import (
	"context"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

const (
	// overduePause is the time between two requests for an overdue lock.
	overduePause = 200 * time.Millisecond
	// expiryMargin lets some refusals follow the limit.
	expiryMargin = 3 * time.Second
	// maxClockDelay is the longest delay of an expiry by wrong clocks that a trial waits for.
	maxClockDelay = 2 * time.Minute
	// maxAbandonedLease is the longest lease for which a trial in real time abandons a lock, and abandonWithin is how long
	// it waits for a holder.
	maxAbandonedLease = 10 * time.Second
	abandonWithin     = 10 * time.Second
	// leaseWaitLoad is the share of the rate while the trial waits for an expiry.
	leaseWaitLoad = 0.1
)

// Leases finds out whether leases end. After the faults, it has the workers ask for a lock that has outlived its lease,
// until that is granted or no fault can explain the refusals. If all such locks were released in the end, one holder abandons
// its lock first. The nil value does nothing.
type Leases struct {
	load  *clientload.Load
	lease time.Duration

	mu       sync.Mutex
	locks    *service.Locks
	key      string        // that is wanted now, or ""
	asked    time.Duration // when it last was
	abandons bool          // whether the next holder that would release its lock goes away instead
}

// NewLeases returns nil unless the claim has a lease that the trial can outlast.
func NewLeases(load *clientload.Load, waits limits.Limits) *Leases {
	lease := waits.Outlasted(guarantee.LongHolds)
	if lease == 0 {
		return nil
	}
	return &Leases{load: load, lease: lease, locks: service.NewLocks(lease)}
}

// Observe takes note of a completed operation.
func (w *Leases) Observe(o *history.Operation) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.locks.Observe(o)
}

// TakeAbandonment reports whether the holder of a lock is the one that must go away.
func (w *Leases) TakeAbandonment(key string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.abandons {
		return false
	}
	w.abandons = false
	w.locks.Abandon(key)
	return true
}

// Due returns the overdue lock if it is time to ask for that again, or else "".
func (w *Leases) Due(now time.Duration) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if now-w.asked < overduePause {
		return ""
	}
	w.asked = now
	return w.key
}

// choose selects the lock to ask for, among those that were granted by a time. It returns how long that may stay taken, or false if there is none.
func (w *Leases) choose(by time.Duration) (time.Duration, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	key, delay := w.locks.Overdue(by, w.load.Situation.ClockErrorSince)
	if delay > maxClockDelay {
		key = ""
	}
	w.key = key
	return service.ExpiryLimit(w.lease) + delay + expiryMargin, key != ""
}

// await returns when no lock is overdue, or one has been for too long. The cluster must have recovered.
func (w *Leases) await(ctx context.Context, waits limits.Limits) {
	if w == nil {
		return
	}
	defer w.load.Throttle(1)
	resumed, _ := w.load.Situation.TCPResumed()
	mayAbandon := waits.Virtual || w.lease <= maxAbandonedLease
	if w.awaitOverdue(ctx, resumed) && mayAbandon && w.abandon(ctx) {
		w.awaitOverdue(ctx, resumed)
	}
}

// awaitOverdue reports whether the overdue locks were granted in time.
func (w *Leases) awaitOverdue(ctx context.Context, resumed time.Duration) bool {
	began := w.load.Recorder.Now()
	calm := max(began, resumed)
	for {
		limit, overdue := w.choose(began)
		if !overdue {
			return true
		}
		w.load.Throttle(leaseWaitLoad)
		tooLong := w.load.Recorder.Now() > calm+limit
		if tooLong || !w.load.Wait(ctx, overduePause, 0) {
			return false
		}
	}
}

// abandon has one holder go away without releasing its lock, if any lock has outlived its lease. It reports whether one did.
func (w *Leases) abandon(ctx context.Context) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.locks.Suspect() {
		return false
	}
	w.abandons = true
	deadline := w.load.Recorder.Now() + abandonWithin
	for running := true; w.abandons && running && w.load.Recorder.Now() < deadline; {
		w.mu.Unlock()
		running = w.load.Wait(ctx, overduePause, 0)
		w.mu.Lock()
	}
	abandoned := !w.abandons
	w.abandons = false
	return abandoned
}
