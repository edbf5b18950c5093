package keyvalues

import (
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// afterFaults returns a moment, or the end of the faults if that is later.
func (w *watcher) afterFaults(moment time.Duration) time.Duration {
	if healed := w.run.Healed(); healed != history.Never {
		return max(moment, healed)
	}
	return moment
}

// isSilentSince reports whether the stream has delivered all that it ever will, because its client polled for
// kvop.CatchUpTime after a moment that follows its last event.
func (w *watcher) isSilentSince(moment time.Duration) bool {
	n := len(w.polls)
	return !w.ended && n > 0 && w.polls[n-1].Invoke-w.afterFaults(moment) >= kvop.CatchUpTime && !w.mayBeDisconnected()
}

// checkCaughtUp compares what a stream has delivered with what its own client read after the faults. The read shows
// that the node has the changes, so a stream that then stays silent for kvop.CatchUpTime has lost them.
func (w *watcher) checkCaughtUp() {
	since := w.afterFaults(w.lastEvent)
	reads := xslices.Filter(w.reads, func(o *op) bool { return o.Invoke >= since && o.Then[0].Revision == 0 })
	if w.ended || len(reads) == 0 {
		return
	}
	behind := false
	for _, read := range reads {
		name, parts, lacks := w.lacks(read)
		behind = behind || name != ""
		if name == "" {
			continue
		}
		polls := xslices.Filter(w.polls, func(o *history.Operation) bool { return o.Invoke >= read.Complete })
		if n := len(polls); n > 0 && w.isSilentSince(polls[0].Invoke) {
			w.violation(name, append(parts, whole(read.Operation), whole(polls[0]), whole(polls[n-1])),
				"%s, although its client read from the same node at %s and then waited %s for events",
				lacks, timespan.InSeconds(read.Complete), timespan.InSeconds(polls[n-1].Invoke-polls[0].Invoke))
			return
		}
	}
	if !behind || w.claim.Allows(anomaly.MissedEvent) {
		w.caughtUp++
	}
}

// lacks returns the anomaly that the stream has if no more events come, or "".
func (w *watcher) lacks(read *op) (name anomaly.Name, parts []part, text string) {
	query, result := read.Then[0].Query, read.results[0]
	for _, key := range w.matching(w.query) {
		if !covers(query, result, key) {
			continue
		}
		now := entryOf(result, key)
		if w.first[kv.Entry{Key: key, Value: now.Value, Deleted: now.Deleted}] != nil && (!now.Deleted || w.claim.Allows(anomaly.EventWentBack)) {
			continue // it has arrived, and checkOrder has looked at its place
		}
		if last, seen := w.last[key]; seen && w.supersedes(now, read, last.Entry) {
			return anomaly.WatchStalled, w.evidence(last), "stopped at " + kvop.EntryText(last.Entry) + " and never delivered " + kvop.EntryText(now)
		} else if by := w.puts[now.Value].by; !seen && !now.Deleted && by != nil && w.owes(change{Entry: kv.Entry{Key: key, Revision: by.revision}, by: by}) {
			return anomaly.WatchStalled, []part{whole(by.Operation)}, "never delivered " + kvop.EntryText(now)
		}
	}
	if !w.unrevisioned {
		for c := range w.undelivered(math.MaxInt64) {
			known := c.Revision <= read.revision || c.by != nil && c.by.Outcome == history.OK && c.by.Complete < read.Invoke
			if known && c.Revision > max(w.highest.Revision, w.progress.Revision) {
				return anomaly.MissedEvent, w.owedEvidence(c), "never delivered " + kvop.EntryText(c.Entry)
			}
		}
	}
	for _, c := range w.unreached {
		if c.until < read.Invoke {
			return anomaly.MissedEvent, c.evidence(), "never delivered " + kvop.EntryText(c.Entry)
		}
	}
	return "", nil, ""
}

// supersedes reports whether what a read found differs from the last event, and is not known to be older.
func (w *watcher) supersedes(now kv.Entry, read *op, last kv.Entry) bool {
	if now.Deleted == last.Deleted && now.Value == last.Value {
		return false
	}
	if revision := max(now.Revision, read.revision); revision != 0 && last.Revision != 0 {
		return revision > last.Revision
	}
	return !w.claim.Allows(anomaly.StaleRead)
}

// mayBeDisconnected reports whether a fault may have silenced the stream's connection without closing it.
func (w *watcher) mayBeDisconnected() bool {
	silencing := map[int]bool{}
	for _, e := range w.run.Events {
		if e.Type == history.Inject {
			silencing[e.Fault] = marks.RowOf(e.Of()).DropsConnections && slices.Contains(e.Nodes, w.opened.Node) ||
				slices.ContainsFunc(e.Directed(), history.Link.OfClients)
		}
		if e.Type == history.Heal && silencing[e.Fault] && e.Time >= w.opened.Invoke {
			return true
		}
	}
	return false
}
