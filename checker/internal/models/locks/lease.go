package locks

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// A lease says how long a lock excludes others. The zero value is that of a lock that never expires.
type lease struct {
	length time.Duration
	clocks incident.Clocks
}

func leaseOf(run *history.Run) lease {
	length := policy.Of(run.Manifest.Claim).Bound(guarantee.LongHolds)
	if length == 0 || run.History.Untimed {
		return lease{}
	}
	return lease{min(length, history.Never/4), incident.ClocksOf(run.Events)}
}

// expiry returns until when the lock of an acquire is certainly valid.
func (l lease) expiry(acquire *history.Operation) time.Duration {
	if l.length == 0 {
		return history.Never
	}
	end := acquire.Invoke + l.length
	return end - l.clocks.Spread(acquire.Invoke, end)
}

// expire ends each hold with its lease. One whose lease was over before the acquire returned excludes nobody.
func (l *lock) expire(lease lease) {
	l.exclusive = nil
	for _, h := range l.holds {
		if h.releasedAfter(lease.expiry(h.acquire)) {
			l.late = append(l.late, h.end)
		}
		h.until = min(h.until, lease.expiry(h.acquire))
		if h.s() >= h.f() {
			l.exclusive = append(l.exclusive, h)
		}
		if h.twice != nil && lease.expiry(h.twice.acquire) <= h.f() {
			h.twice = nil
		}
	}
}

// releasedAfter reports whether the hold ended with a release that may have taken effect after a time.
func (h *hold) releasedAfter(t time.Duration) bool {
	if h.end == nil || h.end.Kind != history.Release {
		return false
	}
	return h.end.Outcome != history.Fail && h.end.Complete > t
}

// lateRelease returns a release by a former holder that may have freed the lock between two acquires, or nil.
func (l *lock) lateRelease(c clash[*hold]) *history.Operation {
	return xslices.Find(l.late, func(release *history.Operation) bool {
		if release == c.earlier.end || release == c.later.end {
			return false
		}
		return release.Complete >= c.earlier.acquire.Invoke && release.Invoke <= c.later.acquire.Complete
	})
}

// addLateRelease adds the release to a candidate's witness and sentence. The violation does not depend on it, but it is
// the likely reason.
func addLateRelease(c *model.Candidate, release *history.Operation) {
	c.Witness = append(slices.Clone(c.Witness), *release)
	slices.SortStableFunc(c.Witness, func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	text := c.Text
	c.Text = func(t sentence.Teller) string {
		return fmt.Sprintf("%s; %s, after its own lease had ended", text(t), t.Dated(release))
	}
}

// CountHolds counts the locks that were granted with some of their lease left, and those that were released after it.
func CountHolds(run *history.Run) (valid, outstayed int) {
	lease, granted := leaseOf(run), map[int]*history.Operation{}
	for o := range run.History.Each() {
		switch acquire := granted[o.Process]; {
		case o.Kind == history.Acquire && o.Outcome == history.OK:
			granted[o.Process] = o
			if lease.expiry(o) >= o.Complete {
				valid++
			}
		case o.Kind == history.Release && acquire != nil && o.Invoke > acquire.Complete+lease.length:
			outstayed++
		}
	}
	return valid, outstayed
}

// SuggestLease returns a warning if the claim has no lease, and a lock was held twice only after long holds.
func SuggestLease(run *history.Run, violations []anomaly.Violation) []string {
	const longHold = 200 * time.Millisecond // Most of the workload's holds are shorter.
	shortest := history.Never
	for _, v := range violations {
		first, last := history.Never, time.Duration(0)
		for _, o := range v.Witness {
			if o.Kind == history.Acquire {
				first, last = min(first, o.Invoke), max(last, o.Complete)
			}
		}
		if v.Anomaly == anomaly.HeldTwice {
			shortest = min(shortest, last-first)
		}
	}
	if claim := policy.Of(run.Manifest.Claim); shortest == history.Never || shortest < longHold || run.History.Untimed || claim.Needs(guarantee.LongHolds) || claim.Allows(anomaly.HeldTwice) {
		return nil
	}
	return []string{fmt.Sprintf(`The first holder had had the lock for at least %s. If the lock expires, claim its lease, as in "lock lease of 2s".`, timespan.InSeconds(shortest))}
}
