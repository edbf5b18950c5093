package main

import "github.com/rashomon-io/rashomon/benchmarks/reported/internal/bug"

// ../bugs.tsv describes these.
const (
	cancelledSnapshot  bug.Name = "cancelled-snapshot"
	liveSnapshot       bug.Name = "live-snapshot"
	memoryLog          bug.Name = "memory-log"
	readBeforeBarrier  bug.Name = "read-before-barrier"
	reusedConnection   bug.Name = "reused-connection"
	uncheckedApply     bug.Name = "unchecked-apply"
	unsnapshottedTable bug.Name = "unsnapshotted-table"
	unverifiedRead     bug.Name = "unverified-read"
)

var bugs = []bug.Name{
	cancelledSnapshot, liveSnapshot, memoryLog, readBeforeBarrier,
	reusedConnection, uncheckedApply, unsnapshottedTable, unverifiedRead,
}
