package final

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// repairReads is how many more rounds of reads get the chance to repair a key. A system may repair in batches, or
// on only some reads.
const repairReads = 20

// DetectReadRepair reads the unread keys one by one, outside the history. If that seems to repair one, it gives the
// system time to repair the others by itself, and records an event if reading repairs one of those too.
func (f Reads) DetectReadRepair(ctx context.Context, keys []string) {
	hasBound := f.Limits.Policy.Bound(guarantee.CalmForBound) > 0 // the first final reads must test that bound
	if hasBound || f.Limits.Policy.Allows(anomaly.Diverged) {
		return
	}
	wait := f.Limits.Unread()
	waited := false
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
			f.Load.Recorder.Event(history.Event{Type: history.ReadRepair, Detail: key, Took: wait})
			return
		}
		if i == len(keys)-1 || !f.Limits.Affords(2*wait) {
			return
		}
		f.Logf("reading %s seemed to repair it; leaving other keys unread for %v …", key, wait)
		resumed, _ := f.Load.Situation.TCPResumed()
		waited = concurrently.Sleep(ctx, wait+max(resumed-f.Load.Recorder.Now(), 0))
	}
}

// readUntilRepaired reports whether the replicas come to agree about a key while it is read again and again.
func (f Reads) readUntilRepaired(ctx context.Context, key string) bool {
	for range repairReads {
		concurrently.Sleep(ctx, MinPause)
		if disagree, answered := f.readKey(ctx, key); !disagree || !answered {
			return answered
		}
	}
	return false
}

// readKey reads a register through every worker, and reports whether the answers differ and whether they came promptly.
func (f Reads) readKey(ctx context.Context, key string) (disagree, answered bool) {
	f.Generator = func(int) clientload.Generator {
		return once(func(*clientload.Round, time.Duration, *history.Operation) (clientload.Step, bool) {
			return clientload.Step{Operation: history.Operation{Kind: history.Read, Key: key}}, true
		})
	}
	began := f.Load.Recorder.Now()
	round, timedOut := f.round(ctx, false)
	return round.Disagree, !timedOut && ctx.Err() == nil && f.Load.Recorder.Now()-began < Patience
}
