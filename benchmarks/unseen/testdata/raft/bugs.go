package main

// A Bug names a planted mistake. BUGS.md describes each one.
type Bug string

const (
	noBug             Bug = "none"
	readNoQuorum      Bug = "read-no-quorum"
	retryNewID        Bug = "retry-new-id"
	ackBeforeSync     Bug = "ack-before-sync"
	voteIndexOnly     Bug = "vote-index-only"
	commitPastMatch   Bug = "commit-past-match"
	leaseWallClock    Bug = "lease-wall-clock"
	walNoDirSync      Bug = "wal-no-dir-sync"
	installNotSaved   Bug = "install-not-saved"
	snapshotIndexRace Bug = "snapshot-index-race"
	voteNotSaved      Bug = "vote-not-saved"
	staleVoteReply    Bug = "stale-vote-reply"
	commitOldTerm     Bug = "commit-old-term"
)

var bugs = []Bug{
	readNoQuorum, retryNewID, ackBeforeSync, voteIndexOnly, commitPastMatch, leaseWallClock,
	walNoDirSync, installNotSaved, snapshotIndexRace, voteNotSaved, staleVoteReply, commitOldTerm,
}
