// Package cue has the events by which the nemesis directs the load of an episode. The harness acts on the events
// themselves, so a replay only has to record them again.
package cue

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
)

// EventType is that of the events that have a [Cue] as their Mode.
const EventType history.EventType = "episode"

// A Cue is a step of an episode that is no fault.
type Cue string

// The cues.
const (
	// Begin and End enclose an episode, and have its word as their Detail. An End has the victims as its Nodes, or a
	// Reason if the episode has not taken effect.
	Begin Cue = "begin"
	End   Cue = "end"
	// Full and Light set the load.
	Full  Cue = "full"
	Light Cue = "light"
	// Away names the victims when their faults have begun.
	Away Cue = "away"
	// Delete removes some keys that are at rest, through the given node.
	Delete Cue = "delete"
	// Ask sends reads of recent updates to the victims, without waiting for the answers.
	Ask Cue = "ask"
	// Poll reads a recent update at some nodes again and again, so that a read meets the moment at which each serves again.
	Poll Cue = "poll"
	// Read reads the data through a former victim that now leads.
	Read Cue = "read"
	// Unread names the victims that could not be made the leader.
	Unread Cue = "unread"
	// Over follows the last episode.
	Over Cue = "over"
)

// At returns the event of a cue about some nodes.
func (c Cue) At(nodes ...string) history.Event {
	return history.Event{Type: EventType, Mode: string(c), Nodes: slices.Clone(nodes)}
}

// Of returns the cue of an event, or "" if it has none.
func Of(e history.Event) Cue {
	if e.Type != EventType {
		return ""
	}
	return Cue(e.Mode)
}

// PartOf returns the part of an episode that a fault belongs to.
func PartOf(fault history.Event) episode.Part {
	return episode.Part{Episode: fault.Episode, Purpose: episode.Purpose(fault.Purpose)}
}
