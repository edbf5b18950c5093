package harness

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// A course records how far a trial has come, and says why it cannot go on.
type course struct {
	recorder *recording.Recorder
	load     *clientload.Load
	logf     func(format string, arguments ...any)
	partial  func(error) error // adds where the unfinished run is

	phase  history.Phase // the last one that began
	healed time.Duration // when the last fault was healed
}

func (c *course) now() time.Duration { return c.recorder.Now() }

func (c *course) begin(phase history.Phase) {
	c.phase = phase
	event := history.Event{Type: history.PhaseBegins, Phase: phase}
	if phase == history.Quiet {
		event.Wall = time.Now().UTC()
	}
	c.load.Note(event)
}

// endIfCollapsed skips the rest of the trial if clean has ended with errCollapsed, and reports whether it has.
func (c *course) endIfCollapsed(clean context.Context) bool {
	if !errors.Is(context.Cause(clean), errCollapsed) {
		return false
	}
	c.load.Stop()
	c.recorder.Event(history.Event{Type: history.Stop, Reason: errCollapsed.Error()})
	c.logf("stopped at %.1f s: %v", c.now().Seconds(), errCollapsed)
	c.begin(history.Final)
	return true
}

// failure returns why the trial cannot go on, or nil if it can.
func (c *course) failure(ctx context.Context) error {
	if ctx.Err() == nil {
		return c.recorder.Err()
	}
	cause, how := context.Cause(ctx), "interrupted"
	if isBrokenTest(cause) || errors.As(cause, new(lost)) {
		how = "aborted"
	}
	return c.partial(fmt.Errorf("%s at %.1f s: %w", how, c.now().Seconds(), cause))
}

// isBrokenTest reports whether err shows a mistake in the target's or the workload's own code.
func isBrokenTest(err error) bool {
	return errors.As(err, new(*guard.Panic)) || errors.As(err, new(*clientload.UnkeyedError)) || errors.As(err, new(misconfigured))
}
