// Package course follows a trial through its phases, and finds the reasons to end it early: a cluster that has collapsed, a
// violation that is already proven, or a client that is broken.
package course

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/exits"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// A Course records how far a trial has come, and says why it cannot go on.
type Course struct {
	Recorder *recording.Recorder
	Load     *clientload.Load
	Logf     func(format string, arguments ...any)
	Partial  func(error) error // adds where the unfinished run is

	Phase  history.Phase // the last one that began
	Healed time.Duration // when the last fault was healed
}

// Now returns the time since the run began.
func (c *Course) Now() time.Duration { return c.Recorder.Now() }

// Begin records the beginning of a phase.
func (c *Course) Begin(phase history.Phase) {
	c.Phase = phase
	event := history.Event{Type: history.PhaseBegins, Phase: phase}
	if phase == history.Quiet {
		event.Wall = time.Now().UTC()
	}
	c.Load.Note(event)
}

// EndIfCollapsed skips the rest of the trial if clean has ended with ErrCollapsed, and reports whether it has.
func (c *Course) EndIfCollapsed(clean context.Context) bool {
	if !errors.Is(context.Cause(clean), ErrCollapsed) {
		return false
	}
	c.Load.Stop()
	c.Recorder.Event(history.Event{Type: history.Stop, Reason: ErrCollapsed.Error()})
	c.Logf("stopped at %.1f s: %v", c.Now().Seconds(), ErrCollapsed)
	c.Begin(history.Final)
	return true
}

// Failure returns why the trial cannot go on, or nil if it can.
func (c *Course) Failure(ctx context.Context) error {
	if ctx.Err() == nil {
		return c.Recorder.Err()
	}
	cause, how := context.Cause(ctx), "interrupted"
	if isBrokenTest(cause) || errors.As(cause, new(exits.Lost)) {
		how = "aborted"
	}
	return c.Partial(fmt.Errorf("%s at %.1f s: %w", how, c.Now().Seconds(), cause))
}

// isBrokenTest reports whether err shows a mistake in the target's or the workload's own code.
func isBrokenTest(err error) bool {
	return errors.As(err, new(*guard.Panic)) || errors.As(err, new(*clientload.UnkeyedError)) || errors.As(err, new(misconfigured))
}

// RecordStorm completes the events of a trial that a storm has canceled, so that it can be checked,
// replayed and shrunk. The remaining phases have no operations. The recovery phase keeps its length,
// which leaves time for a storm that grows more slowly in a smaller run.
func (c *Course) RecordStorm(s exits.Storm, recovery time.Duration) {
	at := max(c.Now()-time.Since(s.At), 1)
	c.Recorder.Event(history.Event{Type: history.Storm, Time: at, Nodes: s.Nodes, Detail: s.Description})
	c.Logf("stopped at %.1f s: %v", at.Seconds(), s)
	phases := []history.Phase{history.Quiet, history.Faults, history.Recovery, history.Final}
	for _, phase := range phases[slices.Index(phases, c.Phase)+1:] {
		if phase == history.Final {
			time.Sleep(recovery)
		}
		time.Sleep(time.Millisecond) // a replay takes a length of zero for the default
		c.Begin(phase)
	}
}

// RecordCrash records an exit. A node that is restarted gets as long to start as after a kill.
func (c *Course) RecordCrash(exit history.Event) {
	c.Recorder.Event(exit)
	if exit.Mode == marks.Restarted {
		c.Load.Situation.Note(history.Event{Type: history.Restart, Nodes: exit.Nodes}, c.Recorder.Now())
	}
}
