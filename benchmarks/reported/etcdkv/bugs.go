package main

import "github.com/rashomon-io/rashomon/benchmarks/reported/internal/bug"

// ../bugs.tsv describes these.
const (
	commitBeforeSnapshot bug.Name = "commit-before-snapshot"
	earlyIndex           bug.Name = "early-index"
	ghostEntries         bug.Name = "ghost-entries"
	lateRestore          bug.Name = "late-restore"
	pooledProposal       bug.Name = "pooled-proposal"
	repeatedProposal     bug.Name = "repeated-proposal"
	replayedEntries      bug.Name = "replayed-entries"
	unbufferedDelete     bug.Name = "unbuffered-delete"
)

var bugs = []bug.Name{
	commitBeforeSnapshot, earlyIndex, ghostEntries, lateRestore,
	pooledProposal, repeatedProposal, replayedEntries, unbufferedDelete,
}
