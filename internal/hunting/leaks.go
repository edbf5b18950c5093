package hunting

import (
	"context"
	"io/fs"
	"os"
	"path"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/census"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// checkLeaks runs the trial whose censuses show the goroutines and descriptors that faults leave behind. It kills only one
// node, so that the others keep theirs.
func (s *search) checkLeaks(ctx context.Context, totals *tally) error {
	defer live.To(s.options.Progress).Time("looking for leaks", "%.0f s so far …")()
	faults := s.extraFaults(totals,
		faulttext.Fault{Family: family.Partition.Name},
		faulttext.Fault{Family: family.Pause.Name},
		faulttext.Fault{Family: family.Kill.Name, Shape: "n1"})
	if faults == faulttext.None {
		return nil
	}
	run, release := s.runExtra(ctx, s.workers.Binary, spec.Trial{
		Nemesis: faults, Interval: time.Second, Rate: 10, Quiet: 2 * time.Second, Duration: time.Minute, Recovery: 320 * time.Second,
	}, &inspect.Plan{Census: census.Times})
	defer release() // It removes a temporary directory.
	if foremost := run.Result.Foremost(run.Manifest.Claim); hasFailed(run) && len(foremost) > 0 && foremost[0].Anomaly == anomaly.Leak {
		return s.addExtra(totals, run, Example{Violation: foremost[0]}) // No command takes the censuses again.
	}
	if hasFailed(run) {
		_, err := totals.add(run)
		return err
	}
	names, _ := fs.Glob(os.DirFS(run.Dir), path.Join(history.LogsDir, "*", census.File+"*")) // The pattern is valid.
	if run.Err != nil || len(names) == 0 {
		totals.skipped = append(totals.skipped, "leaks, because this trial failed: "+run.Manifest.Command)
	}
	return nil
}
