package harness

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

// A partialCheck checks the part of a trial that is in its run directory so far. Every prefix of a history is safe to
// check, so a violation in it stands whatever happens later.
type partialCheck struct {
	dir      string
	workload Workload
	options  checker.Options
	pack     bool
}

func (t *trialPlan) partialCheck() partialCheck {
	return partialCheck{t.Dir, t.Workload, t.Options, t.args.Pack}
}

// violation returns the run and its result if that breaks the claim. It also works after ctx has ended.
func (c partialCheck) violation(ctx context.Context) (recorded *history.Run, result checker.Result, proven bool) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), partialCheckTimeout)
	defer cancel()
	recorded, result = c.endingWith(ctx)
	return recorded, result, result.AsClaimed == checker.NotAsClaimed
}

// endingWith checks the run as if it also had these events. The result is zero if that is not possible.
func (c partialCheck) endingWith(ctx context.Context, events ...history.Event) (recorded *history.Run, result checker.Result) {
	defer func() { _ = recover() }() // A workload's Check that panics proves nothing, and the full check reports it.
	recorded, err := history.ReadOptions{Pack: c.pack, LeaveSteps: true}.ReadRun(c.dir)
	if err != nil { // The trial had not begun.
		return nil, result
	}
	recorded.Events = append(recorded.Events, events...)
	slices.SortStableFunc(recorded.Events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	return recorded, c.workload.Check(ctx, recorded, c.options)
}

// conclude is like violation, and also writes the result to the run directory.
func (c partialCheck) conclude(ctx context.Context) (recorded *history.Run, result checker.Result, proven bool, err error) {
	recorded, result, proven = c.violation(ctx)
	if proven {
		err = runfiles.WriteJSON(filepath.Join(c.dir, history.ResultFile), result)
	}
	return recorded, result, proven, err
}

// wasCutShort reports whether a trial ended, with this result and error, before its history had been checked to the end.
// The history of a client or workload that has proved to be broken is no evidence.
func wasCutShort(ctx context.Context, result checker.Result, err error) bool {
	if isBrokenTest(err) {
		return false
	}
	return result.Verdict == "" || ctx.Err() != nil && result.AsClaimed == checker.Undecided
}
