package loss

import (
	"context"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// LastWriter is what a run shows of the guarantee "last writer wins".
type LastWriter struct {
	Violation *anomaly.Violation
	// Tested counts the updates that were read back, and could not have lost to the first one of their register.
	Tested int
	// Tolerated counts the updates that lost to an earlier one within the tolerance, and Excused those that needed the
	// injected clock errors too.
	Tolerated, Excused int
	// UntestedFrom is when the clock errors became large enough to excuse any order, or history.Never.
	UntestedFrom time.Duration
}

// LastWriterWins checks that each lost update lost to one that ended at most the tolerance and the clock errors before it.
func (r *Report) LastWriterWins(ctx context.Context, tolerance time.Duration) LastWriter {
	clocks := incident.ClocksOf(r.run.Events) // Healed faults count, because hybrid clocks keep their errors.
	found := r.orderedWrites(ctx, clocks, tolerance)
	var worst struct { // the update that needs the greatest tolerance
		read   *account.Read
		update *account.Update
		needs  time.Duration
	}
	for _, c := range r.amiss {
		vanished := c.Lost.Except(func(u *account.Update) bool {
			by := winner(c.Best, u)
			if by == nil {
				return false
			}
			switch needs := u.Invoke - c.Best.Object.Done(by); {
			case needs <= tolerance:
				found.Tolerated++
			case needs-clocks.Spread(0, u.Complete) <= tolerance:
				found.Excused++
			case needs-clocks.Spread(0, u.Complete) > worst.needs:
				worst.read, worst.update, worst.needs = c.Best, u, needs-clocks.Spread(0, u.Complete)
			}
			return true
		})
		if vanished.Count > 0 {
			headline := fmt.Sprintf("%s of %s vanished", amount(vanished), r.objectName(c.Best))
			found.Violation = new(r.violation(anomaly.LostCommit, headline, vanished, c.Best))
			return found
		}
	}
	if u := worst.update; u != nil {
		clockErrors := clocks.Spread(0, u.Complete)
		headline := fmt.Sprintf(`an update lost to one that had ended %s before it began, but the tolerance and the clock errors allow only %s (it would take "%s within %v" to allow this)`,
			timespan.InSeconds(worst.needs+clockErrors), timespan.InSeconds(tolerance+clockErrors),
			history.LastWriterWins, (worst.needs + time.Millisecond - 1).Truncate(time.Millisecond))
		found.Violation = new(r.violation(anomaly.LostCommit, headline, only(u), worst.read))
	}
	return found
}

// orderedWrites returns a result that has only Tested and UntestedFrom.
func (r *Report) orderedWrites(ctx context.Context, clocks incident.Clocks, tolerance time.Duration) LastWriter {
	found := LastWriter{UntestedFrom: history.Never}
	var longest time.Duration // between two writes of a register
	for object := range Objects(ctx, r.run, r.rules) {
		if reads, _ := r.round.lastReads(r.run, object); len(reads) == 0 {
			continue
		}
		first := history.Never
		for _, u := range xslices.Filter(object.Updates, func(u *account.Update) bool { return u.Owed(r.round.From) }) {
			first = min(first, u.Complete)
			if object.Shape == account.Register {
				longest = max(longest, u.Invoke-first)
			}
			if object.Shape != account.Register || u.Invoke-first-clocks.Spread(0, u.Complete) > tolerance {
				found.Tested++
			}
		}
	}
	for _, f := range clocks {
		if longest > 0 && clocks.Spread(0, f.Begin) > longest {
			found.UntestedFrom = min(found.UntestedFrom, f.Begin)
		}
	}
	return found
}

// winner returns the latest update that the read may show instead of the lost one, or nil if there is none.
func winner(read *account.Read, lost *account.Update) (latest *account.Update) {
	o := read.Object
	if o.Shape == account.Register {
		latest, _ = read.Source()
		return latest
	}
	if !o.HasRemoval(lost.Value) {
		return nil
	}
	for _, u := range o.Updates {
		if u.Value == lost.Value && u.Removes != lost.Removes && (latest == nil || u.Complete > latest.Complete) {
			latest = u
		}
	}
	return latest
}
