package main

import "github.com/rashomon-io/rashomon/benchmarks/reported/internal/bug"

// ../bugs.tsv describes these.
const (
	droppedTombstone bug.Name = "dropped-tombstone"
	equalTimestamps  bug.Name = "equal-timestamps"
	futureTimestamp  bug.Name = "future-timestamp"
	mergeRace        bug.Name = "merge-race"
	oldDeleteTime    bug.Name = "old-delete-time"
	periodicSave     bug.Name = "periodic-save"
	shortTombstones  bug.Name = "short-tombstones"
	singleJoin       bug.Name = "single-join"
)

var bugs = []bug.Name{
	droppedTombstone, equalTimestamps, futureTimestamp, mergeRace,
	oldDeleteTime, periodicSave, shortTombstones, singleJoin,
}
