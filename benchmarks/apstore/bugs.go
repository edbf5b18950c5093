package main

// A bug is a mistake that the store can be told to make. README.md describes each.
type bug string

const (
	none              bug = "none"
	ackBeforeSync     bug = "ack-before-sync"
	compactNoSync     bug = "compact-no-sync"
	digestNoVersion   bug = "digest-no-version"
	repairNoTombstone bug = "repair-no-tombstone"
	tombstonePurged   bug = "tombstone-purged"
	deleteIfPresent   bug = "delete-if-present"
	hintRestamped     bug = "hint-restamped"
	replayRestamped   bug = "replay-restamped"
	noTieBreak        bug = "no-tie-break"
	peerEvicted       bug = "peer-evicted"
	counterReset      bug = "counter-reset"
	setAsValue        bug = "set-as-value"
)

var bugs = []bug{
	none, ackBeforeSync, compactNoSync, digestNoVersion, repairNoTombstone, tombstonePurged, deleteIfPresent,
	hintRestamped, replayRestamped, noTieBreak, peerEvicted, counterReset, setAsValue,
}

// enabled is set once, at startup.
var enabled bug
