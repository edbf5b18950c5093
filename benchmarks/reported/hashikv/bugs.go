package main

import "github.com/rashomon-io/rashomon/benchmarks/reported/internal/bug"

// ../bugs.tsv describes these.
const (
	cancelledSnapshot bug.Name = "cancelled-snapshot"
	fastRestart       bug.Name = "fast-restart"
	ignoredSnapshot   bug.Name = "ignored-snapshot"
	liveSnapshot      bug.Name = "live-snapshot"
	memoryLog         bug.Name = "memory-log"
	mergedRestore     bug.Name = "merged-restore"
	readBeforeBarrier bug.Name = "read-before-barrier"
)

var bugs = []bug.Name{
	cancelledSnapshot, fastRestart, ignoredSnapshot, liveSnapshot,
	memoryLog, mergedRestore, readBeforeBarrier,
}
