package final

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

// modeAgreed marks a settling phase at whose end all nodes lacked the same updates, under a claim that allows losses.
const modeAgreed = "agreed"

// An ending is how a wait for the system to settle has ended.
type ending struct {
	final  time.Duration // when the last round began
	amiss  string        // what that found amiss
	cut    string        // why the wait had to stop early
	agreed bool          // see modeAgreed
}

// mark returns the events of the two phases with this ending.
func (e ending) mark(settling history.Event) (_, final history.Event) {
	settling.Detail, settling.Reason = e.amiss, e.cut
	settling.Mode = ""
	if e.agreed {
		settling.Mode = modeAgreed
	}
	return settling, history.Event{Type: history.PhaseBegins, Phase: history.Final, Time: e.final}
}

// endWith returns the ending of a wait whose last round began at the given time.
func (f Reads) endWith(began time.Duration, round settle.Result) ending {
	return ending{final: began, amiss: round.Amiss(), agreed: f.agreesOnLoss(round)}
}

// agreesOnLoss reports whether all nodes lack the same updates, and the claim allows some losses.
func (f Reads) agreesOnLoss(round settle.Result) bool {
	same := round.Complete && !round.Disagree && !round.Changed
	return same && round.Missing && f.Limits.AllowsLoss()
}

// showsLoss reports whether the updates that a round lacks are gone rather than late, after a wait of the given length.
//
// A system that is slow, or holds updates in a batch or a cache, lacks its newest ones. If those have arrived, an older one
// may still be in a queue that a fault has left behind. So there must also be a sign that the system discards updates: a
// guarantee that says which, an update that was read and then withdrawn, or conflicts under a wrong clock.
func (f Reads) showsLoss(round settle.Result, waited time.Duration) bool {
	claim, missing := f.Limits.Policy, round.Shortfall
	switch {
	case !f.agreesOnLoss(round), missing.Recent, round.Drains:
		return false
	case claim.Needs(guarantee.LateEffects), waited < claim.Bound(guarantee.OldUpdates|guarantee.CalmForBound):
		return false
	}
	lostConflicts := f.Limits.ClockError > 0 && !missing.Unopposed
	return claim.LimitsLoss() || missing.Withdrawn || lostConflicts
}

// allows reports whether the final reads would not decide against the system if the wait ended like this.
func (f Reads) allows(ctx context.Context, settling history.Event, end ending) bool {
	settling, final := end.mark(settling)
	return !f.Decides(ctx, settling, final)
}
