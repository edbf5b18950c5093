package harness

import (
	"cmp"
	"context"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/load"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

// repairReads is how many more rounds of reads get the chance to repair a key. A system may repair in batches, or
// on only some reads.
const repairReads = 20

// leavesKeysUnread reports whether the claim lets replicas lag, and expects them to catch up.
func (t *Trial) leavesKeysUnread() bool {
	claim := t.policy()
	_, replayed := t.Workload.(again)
	catchesUp := claim.Needs(guarantee.UnreadKeys) || claim.Forbids(anomaly.LostCommit)
	return catchesUp && !replayed && t.Nodes > 1 && t.Workload.Name() == checker.Register.String() && claim.Allows(anomaly.StaleRead)
}

// detectReadRepair reads the unread keys one by one, outside the history. If that seems to repair one, it gives the
// system time to repair the others by itself, and records an event if reading repairs one of those too.
func (f finalReads) detectReadRepair(ctx context.Context, keys []string) {
	if f.trial.policy().Bound(guarantee.CalmForBound) > 0 { // the first final reads must test that bound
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
		if !f.readUntilRepaired(ctx, key) {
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
		resumed, _ := f.load.Situation.TCPResumed()
		waited = concurrently.Sleep(ctx, wait+max(resumed-f.load.Recorder.Now(), 0))
	}
}

// readUntilRepaired reports whether the replicas come to agree about a key while it is read again and again.
func (f finalReads) readUntilRepaired(ctx context.Context, key string) bool {
	for range repairReads {
		concurrently.Sleep(ctx, minSettlePause)
		if disagree, answered := f.readKey(ctx, key); !disagree || !answered {
			return answered
		}
	}
	return false
}

// readKey reads a register through every worker, and reports whether the answers differ and whether they came promptly.
func (f finalReads) readKey(ctx context.Context, key string) (disagree, answered bool) {
	f.generator = func(int) load.Generator { return forLoad(Each([]history.Operation{{Kind: history.Read, Key: key}})) }
	began := f.load.Recorder.Now()
	round, timedOut := f.round(ctx, false)
	return round.Disagree, !timedOut && ctx.Err() == nil && f.load.Recorder.Now()-began < finalPatience
}
