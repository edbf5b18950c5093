package harness

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

// baselineDir has the files of the second cluster while that runs.
const baselineDir = "baseline"

// baseline is a driving.Baseline. It starts a second cluster, whose drivers have their own working directory.
func (d *deployment) baseline(ctx context.Context) (works bool, err error) {
	if d.trial.isShared() {
		return false, errors.New("the cluster is attached")
	}
	if !d.waits.limits().Affords(d.measured.startup) {
		return false, limits.ErrOutOfTime
	}
	plan := d.trial.forSecondCluster(filepath.Join(d.trial.Dir, baselineDir)).derive(func(t *trialPlan) {
		t.Age = 0
		t.Timeout = d.measured.timeout
		t.Rate = d.measured.rate
	})
	if err := os.MkdirAll(filepath.Join(plan.Dir, history.LogsDir), 0o755); err != nil {
		return false, err
	}
	second := newSite(plan)
	second.files = filepath.Join(d.files, baselineDir)
	second.aside = d.aside
	left, err := second.onCluster(inspect.Carry(ctx, nil), func(ctx context.Context, other *deployment) error {
		drivers, err := prepareDrivers(ctx, other)
		if err != nil {
			return err
		}
		defer drivers.close()
		works = drivers.WorksElsewhere(ctx)
		return context.Cause(ctx)
	})
	if left := errors.Join(left, os.RemoveAll(plan.Dir)); left != nil {
		d.trial.tell("%v", left)
	}
	return works, err
}
