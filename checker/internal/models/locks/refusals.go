package locks

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// CountContested counts the acquires that were answered although they began while another client's lock was valid.
func CountContested(run *history.Run) (contested int) {
	lease, holders := leaseOf(run), map[string]*history.Operation{}
	for _, o := range slices.SortedStableFunc(run.History.Each(), history.ByInvocation) {
		holder := holders[o.Key]
		switch {
		case o.Kind == history.Release && holder != nil && holder.Process == o.Process:
			delete(holders, o.Key)
		case o.Kind != history.Acquire || !o.Answered():
		case o.Outcome == history.OK:
			holders[o.Key] = o
		case holder != nil && holder.Process != o.Process && o.Invoke < lease.expiry(holder):
			contested++
		}
	}
	return contested
}

// NoExpiry returns a violation if a lock was refused long after the lease of anyone who may have held it. Only time without a
// fault counts, because a new leader may start every lease again.
func NoExpiry(run *history.Run) []anomaly.Violation {
	lease := leaseOf(run)
	if lease.length == 0 || !run.Manifest.Defaults.Has(defaults.LeasesEnd) {
		return nil
	}
	faults, periods := incident.Until(run.Events, history.Never), calm.Of(run)
	granted := map[string]time.Duration{} // the latest time at which each lock may have been
	for _, o := range slices.SortedStableFunc(run.History.Each(), byEarliestEffect) {
		last, wasGranted := granted[o.Key]
		switch {
		case o.Kind != history.Acquire:
		case o.Outcome != history.Fail:
			granted[o.Key] = max(last, latestEffect(o, faults))
		case o.Answered() && wasGranted && o.Invoke > last:
			waited := min(o.Invoke-last, periods.Before(o.Invoke))
			stalled := calm.Stalled(run, service.Span{From: o.Invoke - waited, To: o.Invoke})
			if waited-stalled-lease.clocks.Spread(last, o.Invoke) > service.ExpiryLimit(lease.length) {
				return []anomaly.Violation{outlived(run, o, lease, waited)}
			}
		}
	}
	return nil
}

func outlived(run *history.Run, refusal *history.Operation, lease lease, waited time.Duration) anomaly.Violation {
	text := fmt.Sprintf("Lock %q was still refused%s at %s, although its lease is %v, and for %s nobody had acquired it and no fault was active. %s",
		refusal.Key, sentence.Through(refusal), timespan.InSeconds(refusal.Invoke), lease.length, timespan.InSeconds(waited),
		policy.Allow(anomaly.NoExpiry).Advice(run.Manifest))
	return anomaly.Violation{Anomaly: anomaly.NoExpiry, Key: refusal.Key, Time: refusal.Complete, Sentence: text}
}

// byEarliestEffect puts a refusal after every acquire that may have caused it.
func byEarliestEffect(a, b *history.Operation) int {
	at := func(o *history.Operation) time.Duration {
		if o.Outcome == history.Fail {
			return o.Complete
		}
		return o.Invoke
	}
	return cmp.Compare(at(a), at(b))
}

// latestEffect returns until when an acquire may have taken effect. A fault can hold one with an unknown outcome until it ends.
func latestEffect(acquire *history.Operation, faults []incident.Incident) time.Duration {
	latest := acquire.Complete
	for _, f := range faults {
		if acquire.Outcome == history.Info && f.Begin <= acquire.Complete {
			latest = max(latest, f.End)
		}
	}
	return latest
}
