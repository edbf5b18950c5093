package final

import (
	"context"
	"sync"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

// readBackAfter calls readBack after the final reads that the phases describe, and returns its round. That may find a
// violation, but must not cure one, so it returns nothing amiss if the reads so far have decided the trial.
func (f Reads) readBackAfter(
	ctx context.Context, readBack ReadBack, first settle.Result, timedOut bool, settling, final history.Event,
) settle.Result {
	decided := sync.OnceValue(func() bool { return f.Decides(ctx, settling, final) })
	settled := settling.Detail == ""
	if !settled && settling.Reason == "" && f.Limits.Policy.LimitsLoss() { // All nodes may then rightly lack some updates.
		settled = f.Load.Settling.Agreed() && !decided()
	}
	round := readBack(ctx, settled && !timedOut, first.Repeatable && !first.Drains)
	if round.Amiss() != "" && decided() {
		return settle.Result{}
	}
	return round
}
