package harness

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

// baselineDir has the files of the second cluster while that runs.
const baselineDir = "baseline"

// baseline is a driving.Baseline. It starts a second cluster, whose drivers have their own working directory.
func (r *run) baseline(ctx context.Context) (works bool, err error) {
	if r.isShared() {
		return false, errors.New("the cluster is attached")
	}
	if !r.limits().Affords(r.startup) {
		return false, limits.ErrOutOfTime
	}
	trial := *r.Trial
	trial.Dir = filepath.Join(r.Dir, baselineDir)
	trial.Progress = io.Discard
	trial.Age = 0
	trial.inspection = nil
	if err := os.MkdirAll(filepath.Join(trial.Dir, history.LogsDir), 0o755); err != nil {
		return false, err
	}
	second := newRun(&trial)
	second.files = filepath.Join(r.files, baselineDir)
	second.aside = r.aside
	left, err := second.onCluster(inspect.Carry(ctx, nil), func(ctx context.Context) error {
		defer second.closeDrivers()
		if err := second.prepareDrivers(ctx); err != nil {
			return err
		}
		works = second.drivers.WorksElsewhere(ctx)
		return context.Cause(ctx)
	})
	if left := errors.Join(left, os.RemoveAll(trial.Dir)); left != nil {
		r.tell("%v", left)
	}
	return works, err
}
