// Package limits says how long a trial may wait for its system, given the timeouts, the claim, the world and the
// deadline of the test.
package limits

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

// ForFinalReads is reserved before a cutoff for the final reads, the check and the removal of the cluster.
const ForFinalReads = 15 * time.Second

const (
	// Silence is how long a wait may last before it is reported to the user.
	Silence = 2 * time.Second
	// MaxSettleTimeouts limits the whole wait for a system that keeps making progress, in settle timeouts.
	MaxSettleTimeouts = 30
	// ReplicaRetry is how long after the last fault a real replica may stand still. Many reconnect once a minute.
	ReplicaRetry = 70 * time.Second
)

const (
	// These are the default settle timeouts in simulation. Nodes that disagree may have yet to sync. If all
	// lack an update, only a cache or a batch can still be holding it.
	virtualSyncTimeout  = 5 * time.Minute
	virtualCacheTimeout = 90 * time.Second
	// A trial waits up to these for work that is missing, and up to maxClockWait more for wrong clocks.
	maxRetry        = 10 * time.Minute
	maxRetryVirtual = 24 * time.Hour
	maxClockWait    = time.Minute
)

// Limits are the limits of one trial.
type Limits struct {
	Requested history.Timeouts // A zero field asks for the default.
	Policy    policy.Policy
	Virtual   bool // whether the world has virtual time
	// Cutoff is when the trial will be interrupted, or zero. It shortens nothing that a verdict needs.
	Cutoff time.Time

	Start  time.Duration // for a node to start
	Client time.Duration // for one operation
	Final  time.Duration // for one round of final operations

	// ClockError is by how much the injected clock errors may have put work off.
	ClockError time.Duration

	// Describe names a field of Requested, its value, and how the user can change it.
	Describe func(field string, value time.Duration) string
}

// Affords reports whether a wait that the trial can do without leaves time for the final reads.
func (l Limits) Affords(wait time.Duration) bool { return l.Spare(wait, 0) >= wait }

// Spare returns how much of a wait that the trial can do without leaves time for what must follow it, and for the final reads.
func (l Limits) Spare(wait, following time.Duration) time.Duration {
	if l.Virtual || l.Cutoff.IsZero() {
		return wait
	}
	return min(wait, time.Until(l.Cutoff)-following-ForFinalReads)
}

// Settle is how long the final reads are repeated without progress, unless the claim needs longer.
func (l Limits) Settle() time.Duration { return cmp.Or(l.Requested.Settle, settle.DefaultTimeout) }

// Cache is how long a system may hold an update in a cache or a batch.
func (l Limits) Cache() time.Duration {
	if l.Virtual {
		return cmp.Or(l.Requested.Settle, virtualCacheTimeout)
	}
	return l.Settle()
}

// CatchUp is the settle timeout for a system that lacks updates, and whose nodes may disagree. Idle
// nodes cost some real time even in simulation, so it is long only if a late update would break the claim.
func (l Limits) CatchUp(disagree bool) time.Duration {
	switch {
	case l.Policy.Needs(guarantee.LateEffects):
		return l.retry(max(l.Cache(), ReplicaRetry), maxRetry)
	case l.Virtual && disagree && l.NeedsAgreement():
		return cmp.Or(l.Requested.Settle, virtualSyncTimeout)
	case l.needsLateUpdates():
		return l.Cache()
	}
	return l.Settle()
}

// Unread is how long replicas may disagree about a key that nobody reads.
func (l Limits) Unread() time.Duration {
	if l.Virtual {
		return cmp.Or(l.Requested.Settle, virtualSyncTimeout)
	}
	return cmp.Or(l.Requested.Settle, ReplicaRetry)
}

// Repeats is how long an idle system may take to repeat work that it has done.
func (l Limits) Repeats() time.Duration { return l.retry(l.Cache(), guarantee.LongestOutlasted(false)) }

// retry returns the claim's bound on work with an allowance for wrong clocks. It uses the usual wait if there is no bound, or
// if that exceeds the limit for real time.
func (l Limits) retry(usual, realLimit time.Duration) time.Duration {
	bound := l.Policy.Bound(guarantee.LateEffects)
	if bound == 0 || bound > maxRetryVirtual || !l.Virtual && bound > realLimit {
		bound = usual
	}
	return cmp.Or(l.Requested.Settle, bound+min(l.ClockError, maxClockWait).Truncate(time.Second)+time.Second)
}

// Outlasted returns the claim's longest bound with the given need, or 0 if the trial does not wait for it.
func (l Limits) Outlasted(need guarantee.Needs) time.Duration {
	bound := l.Policy.Bound(need)
	if bound > guarantee.LongestOutlasted(l.Virtual) || l.Requested.Settle != 0 {
		return 0
	}
	return bound
}

// NeedsAgreement reports whether the claim allows a replica to lag, but not to stay behind.
func (l Limits) NeedsAgreement() bool {
	agreesByDefault := l.Policy.MayBeLate() && !l.Policy.Allows(anomaly.Diverged)
	return l.Policy.Needs(guarantee.Agreement) || l.needsLateUpdates() || agreesByDefault
}

// needsLateUpdates reports whether the claim allows updates to be late, but not to be lost.
func (l Limits) needsLateUpdates() bool {
	return slices.ContainsFunc([]anomaly.Name{anomaly.StaleRead, anomaly.OutOfOrder, anomaly.WrongCount}, l.Policy.Allows) && !l.AllowsLoss()
}

// AllowsLoss reports whether the claim allows lost commits. One with an isolation level is taken to be about transactions.
func (l Limits) AllowsLoss() bool { return l.Policy.AllowsLoss(len(l.Policy.Levels()) > 0) }
