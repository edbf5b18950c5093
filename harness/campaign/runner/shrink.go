package runner

import (
	"context"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/campaign"
	"github.com/rashomon-io/rashomon/harness/internal/trials"
	"github.com/rashomon-io/rashomon/harness/shrink"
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
	options := shrink.Options{
		For: s.options.Shrink, Parent: filepath.Join(s.options.Dir, s.campaign.ID), Command: trials.ReplayCommand(s.catalog.Program), Progress: s.options.Progress,
	}
	for _, tally := range campaign.Sum(runs, nil) {
		run := tally.Worst
		if ctx.Err() != nil || !s.worthShrinking(run) {
			continue
		}
		workers := s.series[run.Cell].Workers
		if result := workers.Shrink(ctx, filepath.Join(s.options.Dir, run.Dir), options); result != nil {
			workers.Diagnose(ctx, result.Run.Dir, trials.Diagnosis{Report: runreport.Write, Progress: s.options.Progress})
			if err := s.database.Shrunk(run, filepath.Join(s.campaign.ID, filepath.Base(result.Run.Dir))); err != nil {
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
