package raft

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// The bugs that the kv, watch and lease workloads expose. "rashomon list raft" says which faults they need.
const (
	limitedCount Bug = "limited-count" // a range is counted after its limit is applied
	freeDeletes  Bug = "free-deletes"  // a delete does not advance the revision counter
	lostRevision Bug = "lost-revision" // a restore resets the counter to the compacted revision
	pagedRange   Bug = "paged-range"   // a range is read in two pages, each from the latest state

	restoreSkipsEvents  Bug = "restore-skips-events"  // watches continue after a restored snapshot
	restoreDropsWatches Bug = "restore-drops-watches" // watches keep listening to the state that a restore has replaced
	overlappingBatches  Bug = "overlapping-batches"   // a full batch's last revision also starts the next
	batchByKey          Bug = "batch-by-key"          // a batch is sorted by key
	newestFirst         Bug = "newest-first"          // a batch is in reverse order
	splitBatches        Bug = "split-batches"         // a batch is cut at its size limit, even within a transaction
	broadcastDeletes    Bug = "broadcast-deletes"     // deletes go to all watches
	futureIsNow         Bug = "future-is-now"         // a watch of a future revision starts at once
	eagerProgress       Bug = "eager-progress"        // a watch that is catching up reports the store's revision as progress

	wallClockExpiry    Bug = "wall-clock-expiry"    // TTLs are measured by the wall clock
	restoreDropsTimers Bug = "restore-drops-timers" // the leases of a snapshot expire only if they are renewed
	lazyExpiry         Bug = "lazy-expiry"          // reads hide expired keys, which are never deleted
)

var kvBugs = []Bug{
	limitedCount, freeDeletes, lostRevision, pagedRange, restoreSkipsEvents, restoreDropsWatches, overlappingBatches, batchByKey,
	newestFirst, splitBatches, broadcastDeletes, futureIsNow, eagerProgress, wallClockExpiry, restoreDropsTimers, lazyExpiry,
}

// frame returns the messages for a batch, which without a bug are the batch itself.
func (b Bug) frame(batch kv.Batch) []kv.Batch {
	switch events := batch.Events; {
	case b == batchByKey:
		slices.SortStableFunc(events, compareKeys)
	case b == newestFirst:
		slices.Reverse(events)
	case b == splitBatches && len(events) > batchEvents:
		return []kv.Batch{{Events: events[:batchEvents]}, {Events: events[batchEvents:]}}
	case b == eagerProgress && len(events) > 0 && batch.Progress != 0:
		return []kv.Batch{{Events: events}, {Progress: batch.Progress}}
	}
	return []kv.Batch{batch}
}

// joinPages implements PagedRange. It takes the first entries from one reply, and the rest from a later one.
func joinPages(r kvop.Request, earlier, later string) string {
	const pageSize = 2
	first, err := parseReply(r, strings.Fields(earlier))
	rest, laterErr := parseReply(r, strings.Fields(later))
	if err != nil || laterErr != nil || len(first.Entries) < pageSize {
		return earlier
	}
	page := first.Entries[:pageSize]
	rest.Entries = append(page, slices.DeleteFunc(rest.Entries, func(e kv.Entry) bool { return e.Key <= page[pageSize-1].Key })...)
	rest.Count = len(rest.Entries)
	return "ok " + rest.Value(r).String()
}
