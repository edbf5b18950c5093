package main

import "github.com/rashomon-io/rashomon/benchmarks/reported/internal/bug"

// ../bugs.tsv describes these.
const (
	agedTombstone       bug.Name = "aged-tombstone"
	droppedTombstone    bug.Name = "dropped-tombstone"
	equalTimestamps     bug.Name = "equal-timestamps"
	futureTimestamp     bug.Name = "future-timestamp"
	mergeRace           bug.Name = "merge-race"
	wallClockTombstones bug.Name = "wall-clock-tombstones"
)

var bugs = []bug.Name{
	agedTombstone, droppedTombstone, equalTimestamps, futureTimestamp,
	mergeRace, wallClockTombstones,
}
