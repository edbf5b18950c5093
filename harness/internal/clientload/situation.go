package clientload

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/backoff"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// A Situation is the current phase and the state of the faults. Its methods may be called concurrently.
type Situation struct {
	mu     sync.Mutex
	phase  history.Phase
	faults []history.Event // active

	healed        time.Duration            // when the last fault was healed
	restarted     map[string]time.Duration // when a fault last restarted each node
	damaged       []string                 // the nodes whose files a fault has damaged
	disabledUntil map[string]time.Duration // when a fault of each node itself was last healed
	backoff       *backoff.Tracker
	clocks        []history.Event // those of the faults of clocks
}

// Note applies an event that happened at the given time.
func (s *Situation) Note(event history.Event, now time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.backoff.Note(event, now)
	if event.Type == history.Heal {
		s.healed = now
		s.noteDisabled(event, now)
	}
	s.noteRestarts(event, now)
	if event.Of().On == history.OnClocks {
		event.Time = now
		s.clocks = append(s.clocks, event)
	}
	if event.Type == history.Inject && marks.RowOf(event.Of()).Damages() {
		s.damaged = append(s.damaged, event.Nodes...)
	}
	switch {
	case event.Type == history.PhaseBegins:
		s.phase = event.Phase
	case event.Type == history.Inject && !event.Of().Instant:
		s.faults = append(s.faults, event)
	case event.Type == history.Heal:
		s.faults = slices.DeleteFunc(s.faults, func(fault history.Event) bool { return fault.Fault == event.Fault })
	}
}

// LastHealed returns when the last fault was healed.
func (s *Situation) LastHealed() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.healed
}

// ClockError returns how far the faults may have moved two readings of a clock apart.
func (s *Situation) ClockError() time.Duration { return s.ClockErrorSince(0) }

// ClockErrorSince is like ClockError, for readings from the given time on.
func (s *Situation) ClockErrorSince(since time.Duration) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return incident.ClocksOf(s.clocks).Spread(since, s.healed)
}

// TCPResumed returns when the connections that faults have interrupted are sure to have resumed, and how long
// after the last healing that is.
func (s *Situation) TCPResumed() (at, afterHealing time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.backoff.Resumed(), max(s.backoff.Resumed()-s.healed, 0)
}

// Faulty reports whether a fault is active.
func (s *Situation) Faulty() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.faults) > 0
}

func (s *Situation) noteRestarts(event history.Event, now time.Duration) {
	restarts := func(fault history.Event) bool { return fault.Of().Ends || fault.Of().Exits || fault.Of().Instant }
	heals := func(fault history.Event) bool { return fault.Fault == event.Fault && restarts(fault) }
	injected := event.Type == history.Inject && restarts(event)
	healed := event.Type == history.Heal && (event.Fault == 0 || slices.ContainsFunc(s.faults, heals))
	if !injected && !healed && event.Type != history.Restart {
		return
	}
	if s.restarted == nil {
		s.restarted = map[string]time.Duration{}
	}
	for _, node := range event.Nodes {
		s.restarted[node] = max(now, 1)
	}
}

// Restarted returns when a fault last restarted the node, or 0 if none has.
func (s *Situation) Restarted(node string) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.restarted[node]
}

// Damaged reports whether the node may refuse to run, because of what a fault has done to its files.
func (s *Situation) Damaged(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Contains(s.damaged, node)
}

// describe returns the phase, and the active faults in a few words each.
func (s *Situation) describe() (phase history.Phase, faults string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, fault := range s.faults {
		if faulttext.IsOneOfRole(fault.Shape) {
			fault.Shape = ""
		}
		words := append([]string{" ", "⚡", fault.Family, fault.Shape, fault.Role}, fault.Nodes...)
		faults += strings.Join(slices.DeleteFunc(words, func(word string) bool { return word == "" }), " ")
	}
	return s.phase, faults
}
