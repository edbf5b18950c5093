package phases

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/harness/internal/final"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/readback"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// FinalReads issues the workers' final operations, and reads the data back after a restart.
type FinalReads struct {
	// OutlastsBounds lets the phase wait for the claim's bounds, because nobody has chosen the trial's length.
	OutlastsBounds bool
	// Brief means that a trial that has already failed waits only as long as it takes to show a plain loss.
	Brief    bool
	ReadBack readback.Check // without its Reads
	SoFar    course.PartialCheck

	Workers Workers
	Waits   *limits.Waits
	Course  *course.Course
	Aside   func(func(context.Context)) // calls a function in real time
}

func (f FinalReads) run(ctx context.Context) {
	reads := f.reads()
	var readBack final.ReadBack
	if !f.Waits.Measured.OnlyMeasured { // Otherwise, the compared trial makes these checks.
		if f.OutlastsBounds {
			warmUp := min(f.Waits.Measured.Quiet, f.Course.Healed) // It may have ended early.
			reads.OutlastBounds(ctx, warmUp, f.ReadBack.Restarts)
		}
		reads.AwaitRepeats(ctx)
		reads.DetectReadRepair(ctx, f.Workers.Unread().Keys())
		check := f.ReadBack
		check.Reads = reads
		readBack = check.Run
	}
	if reads.Run(ctx, readBack) {
		f.Course.Phase = history.Final
	}
}

// reads returns the component that repeats the final operations until the system has settled.
func (f FinalReads) reads() final.Reads {
	load := f.Course.Load
	hasFailed := func(ctx context.Context) bool {
		_, _, proven := f.SoFar.Violation(ctx)
		return proven
	}
	waits := f.Waits.Limits()
	waits.ClockError = load.Situation.ClockError()
	reads := final.Reads{Load: load, Limits: waits, Generator: f.Workers.Final, HasFailed: hasFailed, AfterFailure: time.Minute, Logf: f.Course.Logf}
	reads.Decides = f.decides
	if f.Brief {
		reads.AfterFailure = waits.Settle() * 3 / 2
	}
	return reads
}

// decides is the Decides of a final.Reads.
func (f FinalReads) decides(ctx context.Context, settling, final history.Event) (decided bool) {
	const untilWritten = 300 * time.Millisecond // The recorder writes the history every 100 ms.
	concurrently.Sleep(ctx, untilWritten)
	done := history.Event{Type: history.PhaseBegins, Phase: history.Done, Time: f.Course.Now()}
	f.Aside(func(ctx context.Context) {
		check := f.SoFar
		_, ended := check.EndingWith(ctx, settling, final, done)
		if ended.AsClaimed != checker.NotAsClaimed {
			decided = settling.Detail != "" && slices.ContainsFunc(ended.Promises, isInDoubt)
			return
		}
		_, unended := check.EndingWith(ctx)
		decided = unended.AsClaimed != checker.NotAsClaimed // Otherwise the trial fails whatever is read later.
	})
	return decided
}

// isInDoubt reports whether a run may have broken a guarantee of its claim.
func isInDoubt(p checker.Promise) bool {
	return p.Named && p.Required && p.Status == checker.NotChecked && !p.Unexercised
}
