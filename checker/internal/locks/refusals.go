package locks

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/incident"
)

// minGrace is the least time that a lock may outlive its lease without a warning. Many systems expire locks in a periodic sweep.
const minGrace = 2 * time.Second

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

// OutlivedLease returns a warning if a lock was refused long after the lease of anyone who may have held it, or else "".
// That breaks no claim, because a lease says only for how long a lock excludes others at least.
func OutlivedLease(run *history.Run) string {
	lease, faults := leaseOf(run), incident.Until(run.Events, history.Never)
	if lease.length == 0 {
		return ""
	}
	var worst *history.Operation
	var longest time.Duration
	granted := map[string]time.Duration{} // the latest time at which each lock may have been
	for _, o := range slices.SortedStableFunc(run.History.Each(), byEarliestEffect) {
		last, wasGranted := granted[o.Key]
		switch {
		case o.Kind != history.Acquire:
		case o.Outcome != history.Fail:
			granted[o.Key] = max(last, latestEffect(o, faults))
		case o.Answered() && wasGranted && o.Invoke > last:
			if age := o.Invoke - last - lease.clocks.Spread(last, o.Invoke); age > longest {
				worst, longest = o, age
			}
		}
	}
	if longest <= lease.length+max(lease.length, minGrace) {
		return ""
	}
	return fmt.Sprintf("Lock %q was still refused%s at %s, although its lease of %v had begun at least %s earlier. Check that locks expire.",
		worst.Key, sentence.Through(worst), sentence.Seconds(worst.Invoke), lease.length, sentence.Seconds(longest))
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
