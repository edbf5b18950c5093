package runfiles

import (
	"fmt"
	"time"
)

// ExplanationFile, in a run directory, has the run's [Explanation].
const ExplanationFile = "explanation.json"

// An Explanation says when a simulated run's violation became likely, and which code ran then. It comes from
// continuations: replays that are exact up to a moment, and have new randomness from then on.
type Explanation struct {
	Version int    `json:"version"`
	Anomaly string `json:"anomaly"`
	// Length is that of the run, without the long waits that may follow a failure.
	Length time.Duration `json:"length_ns"`
	// Healed means that the continuations healed all faults at once and injected no more. They do so if the planned faults
	// cause the violation whatever else happens.
	Healed bool `json:"healed,omitempty"`
	// SameTime means that a continuation counted as failing only if it had a violation at the time of the original's. That is
	// so if violations are frequent even without faults.
	SameTime bool `json:"same_time,omitempty"`
	// Curve groups the continuations by the time at which they branched off, in ascending order.
	Curve []Continuations `json:"curve"`

	// Unclear says why there is no decisive window. If it is set, the fields below are zero, except for Lines with an Event.
	Unclear string `json:"unclear,omitempty"`
	// Before and After are the continuations on both sides of the jump, which lies between Before.To and After.From.
	Before Continuations `json:"before,omitzero"`
	After  Continuations `json:"after,omitzero"`
	// The decisive window consists of the jump with a margin, which is between From and To, and of the other Moments at
	// which the first Lines ran.
	From    time.Duration `json:"from_ns,omitempty"`
	To      time.Duration `json:"to_ns,omitempty"`
	Moments []Interval    `json:"moments,omitempty"`
	// Lines are the best suspects first, at most one of each function. Only nodes that are a Go package have any.
	Lines []SuspectLine `json:"lines,omitempty"`
}

// An Interval is a part of a run.
type Interval struct {
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
}

// Window returns the parts of the decisive window, beginning with the jump. It is empty if there is no clear answer.
func (e Explanation) Window() []Interval {
	if e.Unclear != "" {
		return nil
	}
	return append([]Interval{{e.From, e.To}}, e.Moments...)
}

// Continuations counts those that branched off within an interval.
type Continuations struct {
	From   time.Duration `json:"from_ns"`
	To     time.Duration `json:"to_ns"`
	Runs   int           `json:"runs"`
	Failed int           `json:"failed"`
}

// A SuspectLine begins a block of code that failing continuations ran more often than passing ones, or a rare one that
// ran shortly before the jump, or is the place of an injected event that the violation needed.
type SuspectLine struct {
	Function string `json:"function"`
	// File is the import path of the package and the name of the file. Source is the text of the line, if that was found.
	File   string `json:"file"`
	Line   int    `json:"line"`
	Source string `json:"source,omitempty"`
	// Node ran it in the original run, at about Time. That may be outside the decisive window.
	Node string        `json:"node"`
	Time time.Duration `json:"time_ns"`
	// Failing and Passing are the shares of the continuations, or of abridged runs, in which any node ran it, from 0 to 1.
	Failing float64 `json:"failing"`
	Passing float64 `json:"passing"`
	// Occasions is set instead of those for a rare block. It counts the moments at which any node had run it by the jump.
	Occasions int `json:"occasions,omitempty"`
	// Event is set instead of those for a line at which the violation needed a delay, a lost write or a fault. It describes that.
	Event string `json:"event,omitempty"`
}

// String returns the conclusion in one sentence.
func (e Explanation) String() string {
	if e.Unclear != "" {
		return "there is no clear answer: " + e.Unclear
	}
	when := fmt.Sprintf("between %.3f s and %.3f s", e.Before.To.Seconds(), e.After.From.Seconds())
	if e.After.From-e.Before.To < time.Millisecond {
		when = fmt.Sprintf("at %.3f s", e.After.From.Seconds())
	}
	return fmt.Sprintf("the violation (%s) became likely %s: %d of %d continuations from before failed, and %d of %d from after",
		e.Anomaly, when, e.Before.Failed, e.Before.Runs, e.After.Failed, e.After.Runs)
}
