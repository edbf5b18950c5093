package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// A Foreground runs the single trial of a command, in a worker if that is necessary.
type Foreground struct {
	binary pool.Binary // zero if the trial runs in this process
	stdout io.Writer
}

// NewForeground builds what the trial needs. Program is as for [Self], and stdout gets what a worker prints there.
//
// A simulation needs a worker, unless this process was itself started to be deterministic or is a test, which
// is never rebuilt. Only workers can age a cluster.
func NewForeground(ctx context.Context, program string, trial harness.Trial, stdout, progress io.Writer) (Foreground, error) {
	switch {
	case trial.Age != 0:
		if err := CanAge(trial); err != nil {
			return Foreground{}, fmt.Errorf("--age: %w", err)
		}
	case overlay.Repeats(): // The trial builds its packages without disturbing the simulation.
		return Foreground{}, nil
	case !IsVirtual(trial.World) || testing.Testing():
		return Foreground{}, BuildPackages(ctx, trial, progress)
	}
	binary, err := Self(ctx, program, trial, progress)
	return Foreground{binary, stdout}, err
}

// Repeats reports whether a simulated trial is deterministic.
func (f Foreground) Repeats() bool { return f.binary.Repeats || overlay.Repeats() }

// Run is like [harness.Run] for a trial that was resolved from described, and has a Dir, a Progress and a Report.
func (f Foreground) Run(ctx context.Context, described spec.Trial, trial harness.Trial) (*history.Run, checker.Result, error) {
	pack := ChecksPacked(trial.Workload)
	caller.Of(&trial).Pack = pack
	if f.binary.Path == "" {
		caller.Of(&trial).MayLackDeletes = mayLackDeletes(ctx, trial)
		return harness.Run(ctx, trial)
	}
	described.Seed = trial.Seed
	sent := orderFor(described)
	sent.Foreground = true
	if trial.Age > 0 {
		workers, err := NewPool(ctx, f.binary, 1, Limit(trial))
		if err != nil {
			return nil, checker.Result{}, err
		}
		defer workers.Close()
		hide := live.To(trial.Progress).Time(fmt.Sprintf("%s: aging a cluster by %d writes", trial.Target, trial.Age), "%.0f s so far …")
		sent.Aging, err = workers.Prepare(described)
		hide()
		if err != nil {
			return nil, checker.Result{}, err
		}
	}
	result, err := pool.Foreground(ctx, f.binary, sent, trial.Dir, f.stdout, trial.Progress)
	if err != nil && result.Verdict == "" {
		return nil, result, err
	}
	if failed := trial.Report(trial.Dir); failed != nil {
		err = errors.Join(fmt.Errorf("write the report for %s: %w", trial.Dir, failed), err)
	}
	run, failed := history.ReadOptions{Pack: pack, LeaveSteps: true}.ReadRun(trial.Dir)
	if failed != nil {
		return nil, checker.Result{}, errors.Join(err, failed)
	}
	return run, result, err
}
