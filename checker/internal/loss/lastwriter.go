package loss

import (
	"fmt"
	"math"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/account"
	"github.com/rashomon-io/rashomon/internal/record/incident"
)

// LastWriter is what a run shows of the guarantee "last writer wins".
type LastWriter struct {
	Violation *anomaly.Violation
	// Tolerated counts the updates that lost to an earlier one within the tolerance, and Excused those that needed the
	// injected clock errors too.
	Tolerated, Excused int
	// UntestedFrom is when the clock errors became large enough to excuse any order, or history.Never.
	UntestedFrom time.Duration
}

// LastWriterWins checks that each lost update lost to one that ended at most the tolerance and the clock errors before it.
func (r *Report) LastWriterWins(tolerance time.Duration) LastWriter {
	found := LastWriter{UntestedFrom: history.Never}
	clocks := clockFaults(r.run)
	for _, f := range clocks {
		if r.longest > 0 && clockError(clocks, f.Begin) > r.longest {
			found.UntestedFrom = min(found.UntestedFrom, f.Begin)
		}
	}
	for _, c := range r.amiss {
		gap := c.Lost.Except(func(u *account.Update) bool {
			switch by := winner(c.Best, u); {
			case by == nil:
				return false
			case u.Invoke-tolerance <= by.Complete:
				found.Tolerated++
			case u.Invoke-tolerance-clockError(clocks, u.Complete) <= by.Complete:
				found.Excused++
			default:
				return false
			}
			return true
		})
		if gap.Count == 0 || found.Violation != nil {
			continue
		}
		headline := fmt.Sprintf("%s of %s vanished", amount(gap), r.objectName(c.Best))
		last := gap.Updates[len(gap.Updates)-1]
		if by := winner(c.Best, last); by != nil {
			gap = only(last)
			headline = fmt.Sprintf("an update lost to one that had ended %s before it began, but the tolerance and the clock errors allow only %s",
				sentence.Seconds(last.Invoke-by.Complete), sentence.Seconds(tolerance+clockError(clocks, last.Complete)))
		}
		found.Violation = new(r.violation(anomaly.LostCommit, headline, gap, c.Best))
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

// clockFaults returns the faults that may have changed a clock.
func clockFaults(run *history.Run) (faults []incident.Incident) {
	for _, f := range sentence.FaultsUntil(run.Events, history.Never) {
		if f.Clock != nil || f.Of().On == history.OnClocks {
			faults = append(faults, f)
		}
	}
	return faults
}

// clockError returns how far apart the faults may have moved two timestamps by the given time. Healed faults count,
// because hybrid clocks keep their errors. A fault of unknown size may have moved them any distance.
func clockError(faults []incident.Incident, at time.Duration) time.Duration {
	const unbounded = history.Never / 4
	sum := 0.0
	for _, f := range faults {
		switch {
		case f.Begin > at:
		case f.Clock == nil:
			return unbounded
		default:
			sum += math.Abs(float64(f.Clock.Offset)) + math.Abs(f.Clock.Drift)*float64(min(at, f.End)-f.Begin)
		}
	}
	return time.Duration(min(sum, float64(unbounded)))
}
