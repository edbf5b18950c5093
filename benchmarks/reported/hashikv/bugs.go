package main

import "github.com/rashomon-io/rashomon/benchmarks/reported/internal/bug"

// ../bugs.tsv describes these.
const (
	cancelledSnapshot bug.Name = "cancelled-snapshot"
	fastRestart       bug.Name = "fast-restart"
	ignoredSnapshot   bug.Name = "ignored-snapshot"
	memoryLog         bug.Name = "memory-log"
	mergedRestore     bug.Name = "merged-restore"
	readBeforeBarrier bug.Name = "read-before-barrier"
	uncheckedApply    bug.Name = "unchecked-apply"
)

var bugs = []bug.Name{
	cancelledSnapshot, fastRestart, ignoredSnapshot, memoryLog,
	mergedRestore, readBeforeBarrier, uncheckedApply,
}
