package inspect

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/fault/episode"
)

// A Selection lists what a replay still injects. A nil list keeps everything of its kind.
type Selection struct {
	Faults []int `json:"faults"` // by their numbers
	// Parts take the place of Faults for the faults that belong to one.
	Parts []episode.Part `json:"parts"`
	// LastCrash, if positive, is the number of the fault after which an episode crashes its victim no more.
	LastCrash int `json:"last_crash,omitempty"`
	// Delays are the sites at which goroutines may be delayed, as in [Delay.Site]. They share the delays of the other sites.
	Delays []string `json:"delays"`
	// Losses are the callers whose unsynced changes a power loss may discard. They need a trace.
	Losses []string `json:"losses"`
	// Settings are the names of those that keep a value other than their default.
	Settings []string `json:"settings"`
	// NoRestart leaves out the restart of all nodes that follows the final reads.
	NoRestart bool `json:"no_restart,omitempty"`
}

// Injected is what a traced replay has injected besides its faults, up to the end of its spans.
type Injected struct {
	Delays []Delay `json:"delays,omitempty"` // the latest ones
	// Losses are the callers that had unsynced changes at a power loss.
	Losses   []string  `json:"losses,omitempty"`
	Settings []Setting `json:"settings,omitempty"`
	// Failures are the calls that an injected disk error has hit.
	Failures []DiskFailure `json:"failures,omitempty"`
}

// A DiskFailure is a call that has failed, or has written only a part.
type DiskFailure struct {
	Node   string        `json:"node"`
	Time   time.Duration `json:"time_ns"`
	Call   string        `json:"call"` // such as "write"
	File   string        `json:"file"`
	Caller string        `json:"caller"`
}

// Failed records a call that an injected error has hit. The caller is as of [Disk.Caller].
func (d Disk) Failed(call, file, caller string) {
	if s := d.Session; d.Traces() && len(s.injected.Failures) < maxTraced {
		s.injected.Failures = append(s.injected.Failures, DiskFailure{d.Node, s.now(), call, file, caller})
	}
}

// A Delay is a random pause of one goroutine. One without a Site stands for all delays of a Program.Main.
type Delay struct {
	Node   string        `json:"node"`
	Time   time.Duration `json:"time_ns"`
	Length time.Duration `json:"length_ns"`
	// Site is the file and the line, and Caller describes that place as [Session.Caller] does.
	Site   string `json:"site"`
	Caller string `json:"caller"`
	// Where says at which operation the goroutine was, as in "before the sync".
	Where string `json:"where"`
	// Thread is the name of the delayed thread, if the node is not a Go package. Its Site has that name and a system call.
	Thread string `json:"thread,omitempty"`
}

// A Setting is one whose value is not the default.
type Setting struct {
	Name string `json:"name"`
	Text string `json:"text"`
}

func keeps[T comparable](selected []T, item T) bool {
	return selected == nil || slices.Contains(selected, item)
}

// KeepsFault reports whether a fault may be injected. Its part may be zero.
func (s *Session) KeepsFault(number int, part episode.Part) bool {
	if part != (episode.Part{}) {
		return s.KeepsPart(part)
	}
	return s == nil || keeps(s.plan.Only.Faults, number)
}

// KeepsPart reports whether the faults of a part of an episode may be injected.
func (s *Session) KeepsPart(part episode.Part) bool {
	return s == nil || keeps(s.plan.Only.Parts, part)
}

// EndsCrashes reports whether the fault with a number is the last crash of its episode.
func (s *Session) EndsCrashes(number int) bool { return s != nil && s.plan.Only.LastCrash == number }

// KeepsRestart reports whether all nodes may be restarted after the final reads.
func (s *Session) KeepsRestart() bool { return s == nil || !s.plan.Only.NoRestart }

// KeepsSetting records that a setting does not have its default, and reports whether it stays so.
func (s *Session) KeepsSetting(name, text string) bool {
	if s == nil {
		return true
	}
	s.injected.Settings = append(s.injected.Settings, Setting{name, text})
	return keeps(s.plan.Only.Settings, name)
}

// DelayedSites returns the only sites at which goroutines may be delayed, or nil for all.
func (s *Session) DelayedSites() []string {
	if s == nil {
		return nil
	}
	return s.plan.Only.Delays
}

// KeepsMainDelays records that the goroutines of a Program.Main would be delayed, and reports whether they are.
func (s *Session) KeepsMainDelays() bool {
	if s.Traces() && !slices.Contains(s.injected.Delays, Delay{}) {
		s.injected.Delays = append(s.injected.Delays, Delay{})
	}
	return keeps(s.DelayedSites(), "")
}

// RecordDelay records a delay that has begun now.
func (s *Session) RecordDelay(d Delay) {
	if s.origin == 0 || s.pastSpans() {
		return
	}
	if len(s.injected.Delays) == maxTraced {
		s.injected.Delays = slices.Delete(s.injected.Delays, 0, maxTraced/2)
	}
	d.Time = s.now()
	s.injected.Delays = append(s.injected.Delays, d)
}

func (s *Session) pastSpans() bool {
	return !s.overlaps(s.origin+int64(s.now()), Never)
}

// Spares records that a power loss finds unsynced changes of a caller, and reports whether it must keep them.
func (d Disk) Spares(caller string) bool {
	if !d.Traces() || caller == "" {
		return false
	}
	s := d.Session
	if !s.pastSpans() && !slices.Contains(s.injected.Losses, caller) {
		s.injected.Losses = append(s.injected.Losses, caller)
	}
	return !keeps(s.plan.Only.Losses, caller)
}
