package cue

import "time"

// Wanted says what a trial wants of an ordinary schedule whose timing nobody has set, besides reads that wait at a paused leader.
type Wanted struct {
	// Replicas means that the victims are read after the last fault.
	Replicas bool
	// Deletes means that keys are deleted during outages, so that those reads can miss them.
	Deletes bool
}

// A Reading limits the reads of the replicas that follow an ordinary schedule.
type Reading struct {
	// Failover is the longest time that the system has needed to replace a leader that was cut off, or 0 if it never has.
	Failover time.Duration
	// Patience limits one attempt to make a node the leader.
	Patience time.Duration
	// Recovered reports whether the system has got over the schedule's faults, so that more of them hide nothing.
	Recovered func() bool
}

// These are the reasons for which a victim of an ordinary schedule is [Unread].
const (
	NoTime    = "time ran out"
	NotLeader = "they did not become the leader"
)
