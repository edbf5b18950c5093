package pacing

import (
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

const (
	// burst is for how long clients send before a step of the schedule, and after a change.
	burst = 60 * time.Millisecond
	// openingBurst is for how long they send at the beginning of a phase, so that every node gets requests of each kind.
	openingBurst = 250 * time.Millisecond
	// pulsePeriod is the time from one pulse to the next. It is prime, so that pulses drift against the system's timers.
	pulsePeriod = 173 * time.Millisecond
	// These are the mean numbers of operations per second that the pulses alone produce.
	steadyRate = 30
	lightRate  = 12
)

// A Focus concentrates the load on the moments at which systems lose updates or serve old ones: just before and
// after each step of the schedule, after a failover, and when a node serves again. In between, clients send in short
// pulses. A lower, even rate would cost as much, but its operations would seldom overlap.
//
// Its methods may be called concurrently. A nil Focus admits everything.
type Focus struct {
	steadyRate float64

	mu       sync.Mutex
	nextStep time.Duration
	burstEnd time.Duration
	resumed  map[string]bool // the nodes that have had their burst since the last change
}

// NewFocus returns the focus of a trial that has not begun.
func NewFocus() *Focus {
	return &Focus{steadyRate: steadyRate, nextStep: history.Never, resumed: map[string]bool{}}
}

// NewLightFocus is like NewFocus, for a nemesis that asks for the full load whenever that matters.
func NewLightFocus() *Focus {
	f := NewFocus()
	f.steadyRate = lightRate
	return f
}

// Expect sets the time of the schedule's next step, which may be [history.Never]. Clients send from
// shortly before it until the next call, so a step that is late still meets the full load.
func (f *Focus) Expect(step time.Duration) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.nextStep = step
}

// Note takes an event into account.
func (f *Focus) Note(now time.Duration, event history.Event) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	switch event.Type {
	case history.PhaseBegins:
		f.nextStep = history.Never
		if event.Phase == history.Faults { // A nemesis that announces nothing may act at any time.
			f.nextStep = now
		} else {
			f.burstEnd = now + openingBurst
		}
	case history.Inject, history.Heal, history.Failover:
		f.burstEnd = max(f.burstEnd, now+burst)
		clear(f.resumed)
	}
}

// Resumed takes note that a node has answered a client after failing to. That counts once for each change, because
// some systems refuse a share of all operations.
func (f *Focus) Resumed(now time.Duration, node string) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.resumed[node] {
		f.resumed[node] = true
		f.burstEnd = max(f.burstEnd, now+burst/2)
	}
}

// Admits reports whether clients send now, if together they offer the given number of operations per second.
func (f *Focus) Admits(now time.Duration, rate float64) bool {
	if f == nil {
		return true
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	inPulse := rate*(now%pulsePeriod).Seconds() < f.steadyRate*pulsePeriod.Seconds()
	return inPulse || now < f.burstEnd || now >= f.nextStep-burst
}
