// Package episode describes episodes. An episode is a short sequence of ordinary faults at the same nodes, whose steps
// follow what the system does instead of a clock. Hunts choose episodes, the nemesis plays them, and the harness adapts
// its load to their cues.
//
// This package has their dimensions, and package mix draws them so that they cover pairs of choices. The director of
// package nemesis plays them as ordinary faults, and records cues between those (see package cue). The harness reacts
// to the cues alone: it thins the load, and package guests issues deletes and reads. So a replay by time only has to
// record the same cues again, and the shrinker knows nothing of episodes. The checker reads their cues only to decide
// whether a failover was tested.
//
// Each fault records its [Part]. An episode's random choices do not depend on earlier episodes, so a replay can leave
// out some parts and still play the others.
//
// A single trial with the default timing borrows the cues (nemesis/cued.go). When its schedule has ended,
// harness/replicareads.go gives the director a stage of its own, on which that promotes the victims. A replay repeats
// the promotions by their goal instead of by time, because another node may lead.
package episode

import "slices"

// An Episode has one choice in each dimension. Its zero fields are the plainest choices.
type Episode struct {
	Victims Victims
	// Outage is the family that takes the victims away, or "".
	Outage string
	// With is a second fault at the victims: a family, [ClockBack], [ClockForward] or "". It begins just before the
	// outage, and ends just after it.
	With      string
	Moment    Moment
	Meanwhile Meanwhile
	Return    Return
}

// Victims says whom an episode hits.
type Victims string

// The victims.
const (
	Leader   Victims = "leader"
	Follower Victims = "follower"
	// Both are the leader and at least one follower, and a minority if the cluster is large enough for that.
	Both Victims = "both"
	All  Victims = "all"
	// One is a random node.
	One Victims = "one"
	// Writer is the node that has logged the line, or reached the site, for which the episode waits.
	Writer Victims = "writer"
)

// AllVictims lists the victims.
var AllVictims = []Victims{Leader, Follower, Both, All, One, Writer}

// AreSeveral reports whether the victims are more than one node.
func (v Victims) AreSeveral() bool { return v == Both || v == All }

// NeedLeader reports whether the victims depend on who leads.
func (v Victims) NeedLeader() bool { return slices.Contains([]Victims{Leader, Follower, Both}, v) }

// These second faults make the victims' clocks jump by more than a failover takes.
const (
	ClockBack    = "clock-back"
	ClockForward = "clock-forward"
)

// A Moment says when an episode begins.
type Moment string

// The moments.
const (
	// Recovered is when every node has served since the previous episode.
	Recovered Moment = ""
	// Early is as soon as the previous episode has ended.
	Early Moment = "early"
	// Election is as soon as a new leader has been seen. The episode first cuts the old one off.
	Election Moment = "election"
	// Trigger is when a node logs a line or reaches a site. The victim is then the [Writer].
	Trigger Moment = "trigger"
)

// Meanwhile says what clients do during the outage.
type Meanwhile string

// The amounts of work during an outage.
const (
	Few Meanwhile = ""
	// Many is a burst of updates, followed by time for a snapshot.
	Many Meanwhile = "many"
)

// A Return says what follows the outage. Requests always wait at the victims when it ends. A value other than the
// constants names a family that crashes the victim several times while it catches up.
type Return string

// The ways to return.
const (
	Serves Return = ""
	// Leads makes each victim since the last such return the leader, and reads the data through it.
	Leads Return = "lead"
)

// Crash returns the family that interrupts the victim's return, or "".
func (r Return) Crash() string {
	if r == Leads {
		return ""
	}
	return string(r)
}

// CutsLinks reports whether the episode has partitions of its own: to cause an election or its trigger, or to keep a
// victim that starts from catching up too soon.
func (e Episode) CutsLinks() bool {
	return e.Moment == Election || e.Moment == Trigger || e.Return != Serves
}
