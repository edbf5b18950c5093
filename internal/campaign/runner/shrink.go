package runner

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// shrinkNew shrinks the worst run of each simulated cell that broke its claim, unless the previous
// campaign failed in the same way. A run that cannot be shrunk only causes a warning.
func (s *session) shrinkNew(ctx context.Context) error {
	if s.options.Shrink == 0 {
		return nil
	}
	runs, err := s.database.Runs(campaign.Filter{Campaign: s.campaign.ID})
	if err != nil {
		return err
	}
	for _, tally := range campaign.Sum(runs, nil) {
		run := tally.Worst
		if ctx.Err() != nil || !s.worthShrinking(run) {
			continue
		}
		options := failedrun.Options{Worker: s.series[run.Cell].Workers.Binary, Catalog: s.catalog, Report: runreport.Write, Progress: s.options.Progress}
		failed, err := failedrun.Open(ctx, filepath.Join(s.options.Dir, run.Dir), options)
		if err != nil {
			oneline.Fprintf(s.options.Progress, "could not shrink %s: %s\n", run.Dir, oneline.Error(err))
			continue
		}
		shrunk, err := failed.Shrink(s.options.Shrink, filepath.Join(s.options.Dir, s.campaign.ID))
		failed.Warn("shrink", err)
		failed.Close()
		if shrunk.Run != nil {
			if err := s.database.Shrunk(run, filepath.Join(s.campaign.ID, filepath.Base(shrunk.Run.Dir))); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *session) worthShrinking(run campaign.Run) bool {
	series := s.series[run.Cell]
	if series == nil || !series.Workers.Virtual || run.AsClaimed != checker.NotAsClaimed || run.Dir == "" || run.Smaller != "" {
		return false
	}
	return !slices.ContainsFunc(s.previous, func(previous campaign.Run) bool { return failureOf(previous) == failureOf(run) })
}
