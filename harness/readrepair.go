package harness

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/load"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/record/claims"
)

// repairTime is how long a repair that a read has started may take.
const repairTime = 300 * time.Millisecond

// leavesKeysUnread reports whether the claim lets replicas lag, and expects them to catch up.
func (t *Trial) leavesKeysUnread() bool {
	claim := t.Target.Claim
	_, replayed := t.Workload.(again)
	catchesUp := claims.Has(claim, history.Converges, history.LastWriterWins) || slices.Contains(claim.Forbid, string(anomaly.LostCommit))
	return catchesUp && !replayed && t.Nodes > 1 && t.Workload.Name() == checker.Register.String() && t.admits(anomaly.StaleRead)
}

// detectReadRepair reads the unread keys one by one, outside the history. If that seems to repair one, it gives the
// system time to repair the others by itself, and records an event if reading repairs one of those too.
func (f finalReads) detectReadRepair(ctx context.Context, keys []string) {
	if g, _ := claims.Find(f.trial.Target.Claim, history.Converges); g.Time > 0 { // the first final reads must test that bound
		return
	}
	wait, waited := f.trial.settleTimeout(), false
	if f.trial.isVirtual() {
		wait = cmp.Or(f.trial.Timeouts.Settle, virtualCacheTimeout)
	}
	for i, key := range keys {
		disagree, answered := f.readKey(ctx, key)
		if !answered {
			return
		}
		if !disagree {
			continue
		}
		concurrently.Sleep(ctx, repairTime)
		if disagree, answered := f.readKey(ctx, key); disagree || !answered {
			return
		}
		if waited {
			f.load.Recorder.Event(history.Event{Type: history.ReadRepair, Detail: key, Took: wait})
			return
		}
		if i == len(keys)-1 || f.cannotSettle(0, 2*wait) != "" {
			return
		}
		f.trial.tell("reading %s seemed to repair it; leaving other keys unread for %v …", key, wait)
		waited = concurrently.Sleep(ctx, wait)
	}
}

// readKey reads a register through every worker, and reports whether the answers differ and whether they came promptly.
func (f finalReads) readKey(ctx context.Context, key string) (disagree, answered bool) {
	f.generator = func(int) load.Generator { return forLoad(Each([]history.Operation{{Kind: history.Read, Key: key}})) }
	began := f.load.Recorder.Now()
	round, timedOut := f.round(ctx, false)
	return round.Disagree, !timedOut && ctx.Err() == nil && f.load.Recorder.Now()-began < finalPatience
}
