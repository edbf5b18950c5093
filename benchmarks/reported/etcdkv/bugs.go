package main

import "github.com/rashomon-io/rashomon/benchmarks/reported/internal/bug"

// ../bugs.tsv describes these.
const (
	commitBeforeSnapshot bug.Name = "commit-before-snapshot"
	earlyIndex           bug.Name = "early-index"
	ghostEntries         bug.Name = "ghost-entries"
	lateRestore          bug.Name = "late-restore"
	loneVoterRead        bug.Name = "lone-voter-read"
	pooledProposal       bug.Name = "pooled-proposal"
	repeatedProposal     bug.Name = "repeated-proposal"
	replayedEntries      bug.Name = "replayed-entries"
	replyBeforeSave      bug.Name = "reply-before-save"
	unloadedSnapshot     bug.Name = "unloaded-snapshot"
	unreportedSnapshot   bug.Name = "unreported-snapshot"
)

var bugs = []bug.Name{
	commitBeforeSnapshot, earlyIndex, ghostEntries, lateRestore,
	loneVoterRead, pooledProposal, repeatedProposal, replayedEntries,
	replyBeforeSave, unloadedSnapshot, unreportedSnapshot,
}
