package harness

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/backoff"
	"github.com/rashomon-io/rashomon/harness/live"
)

// atomicString is a string that one goroutine sets and others read.
type atomicString struct{ pointer atomic.Pointer[string] }

func (a *atomicString) Store(s string) { a.pointer.Store(&s) }

func (a *atomicString) Load() string {
	if s := a.pointer.Load(); s != nil {
		return *s
	}
	return ""
}

// A situation is where a trial has come to.
type situation struct {
	mu     sync.Mutex
	phase  history.Phase
	faults []history.Event // that are in force

	healed    time.Duration // when the last fault was healed
	restarted []string      // nodes that a fault has restarted
	backoff   *backoff.Tracker
}

func (s *situation) note(event history.Event, now time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.backoff.Note(event, now); event.Type == history.Heal {
		s.healed = now
	}
	if family := event.Of(); event.Type == history.Inject && (family.Ends || family.Exits || family.Instant) || event.Type == history.Heal && event.Fault == 0 {
		s.restarted = slices.Compact(slices.Sorted(slices.Values(append(s.restarted, event.Nodes...))))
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

func (s *situation) lastHealed() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.healed
}

// tcpResumed returns when the connections that faults have interrupted are sure to have resumed, and how long
// after the last healing that is.
func (s *situation) tcpResumed() (at, afterHealing time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.backoff.Resumed(), max(s.backoff.Resumed()-s.healed, 0)
}

// faulty reports whether a fault is active.
func (s *situation) faulty() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.faults) > 0
}

func (s *situation) wasRestarted(node string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Contains(s.restarted, node)
}

// tell returns the phase, and the faults in a few words each.
func (s *situation) tell() (phase history.Phase, faults string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, fault := range s.faults {
		words := append([]string{" ", "⚡", fault.Family, fault.Shape}, fault.Nodes...)
		faults += strings.Join(slices.DeleteFunc(words, func(word string) bool { return word == "" }), " ")
	}
	return s.phase, faults
}

// tellProgress tells how the trial goes until the returned function is called, in the trial's own
// time: what takes memory at a moment of real time would keep a seed from repeating.
func (r *run) tellProgress() (stop func()) { return live.To(r.Progress).Show(r.progress()) }

// progress returns a function that returns a line. The rate is since it was called before.
func (r *run) progress() func() string {
	before, then, rate := int64(0), r.recorder.Latest(), 0.0
	return func() string {
		counts, all, now := &r.load.counts, r.load.counts.all(), r.recorder.Latest()
		if now > then {
			rate = float64(all-before) / (now - then).Seconds()
			before, then = all, now
		}
		phase, faults := r.load.situation.tell()
		if phase == history.Faults && len(r.needs()) == 0 {
			phase = history.Load
		}
		if phase == history.Quiet {
			phase = "warm-up"
		}
		return fmt.Sprintf("%s: %5.1f s  %-8s  %.0f operations/s, %d failed, %d unknown%s",
			r.Target, now.Seconds(), phase, rate, counts.failed.Load(), counts.unknown.Load(), faults)
	}
}
