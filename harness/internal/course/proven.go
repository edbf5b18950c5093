package course

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// partialCheckTimeout limits the check of an unfinished trial, for which a user or a deadline is waiting.
const partialCheckTimeout = 4 * time.Second

// A PartialCheck checks the part of a trial that is in its run directory so far. Every prefix of a history is safe to
// check, so a violation in it stands whatever happens later.
type PartialCheck struct {
	Dir   string
	Pack  bool // see history.ReadOptions
	Check func(context.Context, *history.Run) checker.Result
}

// Violation returns the run and its result if that breaks the claim. It also works after ctx has ended.
func (c PartialCheck) Violation(ctx context.Context) (recorded *history.Run, result checker.Result, proven bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), partialCheckTimeout)
	defer cancel()
	recorded, result = c.EndingWith(ctx)
	return recorded, result, result.AsClaimed == checker.NotAsClaimed
}

// EndingWith checks the run as if it also had these events. The result is zero if that is not possible.
func (c PartialCheck) EndingWith(ctx context.Context, events ...history.Event) (recorded *history.Run, result checker.Result) {
	defer func() { _ = recover() }() // A workload's Check that panics proves nothing, and the full check reports it.
	recorded, err := history.ReadOptions{Pack: c.Pack, LeaveSteps: true}.ReadRun(c.Dir)
	if err != nil { // The trial had not begun.
		return nil, result
	}
	recorded.Events = append(recorded.Events, events...)
	slices.SortStableFunc(recorded.Events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	return recorded, c.Check(ctx, recorded)
}

// Conclude is like Violation, and also writes the result to the run directory.
func (c PartialCheck) Conclude(ctx context.Context) (recorded *history.Run, result checker.Result, proven bool, err error) {
	recorded, result, proven = c.Violation(ctx)
	if proven {
		err = runfiles.WriteJSON(filepath.Join(c.Dir, history.ResultFile), result)
	}
	return recorded, result, proven, err
}

// WasCutShort reports whether a trial ended, with this result and error, before its history had been checked to the end.
// The history of a client or workload that has proved to be broken is no evidence.
func WasCutShort(ctx context.Context, result checker.Result, err error) bool {
	if isBrokenTest(err) {
		return false
	}
	return result.Verdict == "" || ctx.Err() != nil && result.AsClaimed == checker.Undecided
}
