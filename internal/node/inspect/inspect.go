// Package inspect lets the replay of a simulated trial branch off from the original, record more than that did, or
// stop for a debugger.
//
// Until its branch, a replay must not differ from the original. Code that runs inside the simulation on behalf of this
// package therefore draws none of the runtime's random numbers: it starts no goroutine or timer, has no select statement,
// and neither creates nor ranges over a map. It needs no locks either, because one goroutine runs at a time.
package inspect

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// A Plan says how a replay differs from the original. Its times are since the run began. The zero Plan changes nothing.
type Plan struct {
	// Seed, if not zero, replaces the randomness of clients, nodes, links and disks from At on. The faults stay as planned.
	Seed uint64        `json:"seed,omitempty"`
	At   time.Duration `json:"at,omitempty"`
	// End, if positive, is the latest time at which the faults phase ends. It must not be before At.
	End time.Duration `json:"end,omitempty"`
	// CatchUp, if positive, limits the wait for replicas to catch up at the end.
	CatchUp time.Duration `json:"catch_up,omitempty"`
	// Recovery, if positive, limits the wait for the cluster to recover. If it does not, or a node has crashed, the run then
	// ends without final reads.
	Recovery time.Duration `json:"recovery,omitempty"`
	// OnlyFaults ends the run with its faults phase, for a violation that was complete by then.
	OnlyFaults bool `json:"only_faults,omitempty"`

	// Only leaves out some of what the original injected.
	Only Selection `json:"only,omitzero"`
	// Spans are the times whose messages and disk operations go into the Trace.
	Spans []runfiles.Interval `json:"spans,omitempty"`
	// StacksAt, if positive, is when the stacks of the nodes' goroutines are saved.
	StacksAt time.Duration `json:"stacks_at,omitempty"`
	// Census has ascending times at which each node that is a Go package adds its stacks and descriptors to a file; see package census.
	Census []time.Duration `json:"census,omitempty"`
	// Slot, if positive, is the resolution with which the replay records when each block of code runs.
	Slot time.Duration `json:"slot,omitempty"`

	Stop *Stop `json:"stop,omitempty"`
}

// A Session applies a plan to one trial. All methods accept a nil Session, which does nothing.
type Session struct {
	plan    Plan
	origin  int64 // when the run began, in nanoseconds of virtual time since 1970; 0 before that
	onBegin func(at int64, salt uint64)

	messages []*Message
	disk     []DiskOperation
	omitted  bool
	injected Injected
	caller   struct{ node, text string } // of the system call that a node's process is making
	code     codecoverage.Timeline

	stacksTaken, stopped bool
}

type sessionKey struct{}

// NewSession returns a session for one trial, or nil if the plan is nil.
func NewSession(plan *Plan) *Session {
	if plan == nil {
		return nil
	}
	return &Session{plan: *plan}
}

// Reset forgets what the session has seen, for a trial that starts again.
func (s *Session) Reset() {
	if s != nil {
		*s = Session{plan: s.plan}
	}
}

// Carry returns a context that passes the session to the simulation, through the interfaces of package cluster.
func Carry(ctx context.Context, s *Session) context.Context {
	return context.WithValue(ctx, sessionKey{}, s)
}

// Of returns the context's session, or nil.
func Of(ctx context.Context) *Session {
	s, _ := ctx.Value(sessionKey{}).(*Session)
	return s
}

// OnBegin makes Begin pass the virtual time of the branch, and the Salt from then on, to f.
func (s *Session) OnBegin(f func(at int64, salt uint64)) {
	if s != nil {
		s.onBegin = f
	}
}

// Begin marks the time at which the run begins.
func (s *Session) Begin() {
	if s == nil {
		return
	}
	s.origin = time.Now().UnixNano()
	if s.onBegin != nil {
		s.onBegin(s.origin+int64(s.plan.At), s.salt())
	}
}

// reached reports whether the run has begun and is at least that old.
func (s *Session) reached(at time.Duration) bool { return s.origin != 0 && s.now() >= at }

func (s *Session) now() time.Duration { return time.Duration(time.Now().UnixNano() - s.origin) }

// Salt returns the number that every source of randomness mixes into its own. It is 0 before the branch.
func (s *Session) Salt() uint64 {
	if s == nil || !s.reached(s.plan.At) {
		return 0
	}
	return s.salt()
}

func (s *Session) salt() uint64 { return s.plan.Seed * 0x9e3779b97f4a7c15 }

// Source returns a source that has the numbers of the given one until the branch, and others afterwards.
func (s *Session) Source(original rand.Source) rand.Source {
	if s == nil {
		return original
	}
	return &saltedSource{session: s, source: original}
}

type saltedSource struct {
	session *Session // nil after the branch
	source  rand.Source
}

func (s *saltedSource) Uint64() uint64 {
	if salt := s.session.Salt(); salt != 0 {
		s.session, s.source = nil, rand.NewPCG(salt, s.source.Uint64())
	}
	return s.source.Uint64()
}

// UntilEnd returns how much of a wait is left before the plan ends the faults phase.
func (s *Session) UntilEnd(wait time.Duration) time.Duration {
	if s == nil || s.plan.End <= 0 {
		return wait
	}
	return min(wait, s.plan.End-s.now())
}

// CatchUpLimit returns how much the plan allows of the wait for replicas to catch up.
func (s *Session) CatchUpLimit(wait time.Duration) time.Duration {
	if s == nil || s.plan.CatchUp <= 0 {
		return wait
	}
	return min(wait, s.plan.CatchUp)
}

// EndsWithFaults reports whether the run needs neither recovery nor final reads.
func (s *Session) EndsWithFaults() bool { return s != nil && s.plan.OnlyFaults }

// EndsEarly reports whether the run needs no final reads after a crash or a failure to recover.
func (s *Session) EndsEarly() bool { return s != nil && s.plan.Recovery > 0 }

// RecoveryLimit returns how much the plan allows of the wait for the cluster to recover.
func (s *Session) RecoveryLimit(wait time.Duration) time.Duration {
	if !s.EndsEarly() {
		return wait
	}
	return min(wait, s.plan.Recovery)
}

// StacksDue reports, once, that the stacks should be saved now.
func (s *Session) StacksDue() bool {
	if s == nil || s.stacksTaken || s.plan.StacksAt <= 0 || !s.reached(s.plan.StacksAt) {
		return false
	}
	s.stacksTaken = true
	return true
}

// TakesCensus reports whether a time of Plan.Census is still to come.
func (s *Session) TakesCensus() bool { return s != nil && len(s.plan.Census) > 0 }

// CensusDue reports, once for each time of Plan.Census, that it has come.
func (s *Session) CensusDue() bool {
	if !s.TakesCensus() || !s.reached(s.plan.Census[0]) {
		return false
	}
	s.plan.Census = s.plan.Census[1:]
	return true
}

// Slot returns the number of the current slot of [codecoverage.Slots]. It returns false if the plan does not record code.
func (s *Session) Slot() (slot int, ok bool) {
	switch {
	case s == nil || s.plan.Slot <= 0:
		return 0, false
	case s.origin == 0:
		return 0, true
	}
	return SlotAt(s.now(), s.plan.Slot), true
}

// SlotAt returns the slot of a time within the run. Slot 0 is the start of the cluster, before the run.
func SlotAt(at, length time.Duration) int { return 1 + int(min(at/length, codecoverage.NumSlots-2)) }

// Code returns the record of when each block of code ran. The session must not be nil.
func (s *Session) Code() *codecoverage.Timeline { return &s.code }
