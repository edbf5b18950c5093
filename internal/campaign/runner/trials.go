package runner

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// savedRuns is the number of run directories that are saved for each cell and cause of failure.
const savedRuns = 3

// runTrials runs the remaining trials, until the time is up or ctx ends.
func (s *session) runTrials(ctx context.Context) error {
	loop := trialloop.Loop{Parallel: s.options.Parallel}
	byKind, cells := map[workerKind]*trialloop.Workers{}, map[*trialloop.Series]*cell{}
	for _, c := range s.cells {
		workers := byKind[c.workers]
		if workers == nil {
			binary, err := worker.Self(ctx, s.catalog.Program, c.example, s.options.Progress)
			if err != nil {
				return err
			}
			workers = &trialloop.Workers{Binary: binary, Virtual: worker.IsVirtual(c.example.World)}
			byKind[c.workers], loop.Workers = workers, append(loop.Workers, workers)
		}
		series, limit := &trialloop.Series{Workers: workers, Trial: c.trial}, worker.Limit(c.example)
		if s.options.Hunt {
			config := mix.NewConfig(s.catalog, c.trial, c.example, workers.Binary.Repeats)
			config.Ages, config.Run = workers.Ages, workers.Run
			series.Mix = mix.New(ctx, config)
			limit += series.Mix.Longest()
		}
		workers.Limit, s.series[c.key], cells[series] = max(workers.Limit, limit), series, c
	}
	if s.options.For > 0 {
		loop.Deadline = s.began.Add(s.options.For - s.spentBefore)
	}
	loop.Next = func() (*trialloop.Series, uint64) {
		key, seed, _ := s.order.Next() // the zero cell has no series
		return s.series[key], seed
	}
	coverage := shardCoverage{
		campaign: codecoverage.Campaign(filepath.Join(s.options.Dir, s.campaign.ID)), shard: s.options.Shard.Index,
		tallies: map[string]*codecoverage.Tally{},
	}
	loop.Done = func(trial trialloop.Run) error {
		c := cells[trial.Series]
		return errors.Join(s.record(c, trial), coverage.add(c.key.Target, trial.Dir))
	}
	defer live.To(s.options.Progress).Show(s.status)()
	return errors.Join(loop.Run(ctx), coverage.save())
}

// record adds a trial to the database, and saves its directory if it is among the first of its kind.
func (s *session) record(c *cell, trial trialloop.Run) error {
	run := runOf(trial)
	run.Campaign, run.Cell, run.Seed, run.Started, run.Took = s.campaign.ID, c.key, trial.Trial.Seed, trial.Began, trial.Took
	run = s.admit(c, run, trial.NoManifest == nil)
	if run.Dir != "" {
		if err := saveRun(filepath.Join(s.options.Dir, run.Dir), trial); err != nil {
			return err
		}
	}
	if err := s.database.Record(run); err != nil {
		return err
	}
	s.campaign.Spent = s.spent()
	return s.database.Save(s.campaign)
}

// admit counts the run and reports a new anomaly. It sets the run's Dir if that is to be saved.
func (s *session) admit(c *cell, run campaign.Run, hasDir bool) campaign.Run {
	s.mu.Lock()
	defer s.mu.Unlock()
	saved := s.saved[failureOf(run)]
	if hasDir && run.IsNoPass() && saved < savedRuns {
		run.Dir = filepath.Join(s.campaign.ID, trialloop.SeededDir(c.number, c.key.Target+"-"+c.key.Workload, run.Seed))
	}
	if len(run.Anomalies) > 0 && saved == 0 {
		oneline.Fprintf(s.options.Progress, "%s %s %s seed %d: %s\n", c.key.Target, c.key.Workload, c.key.Nemesis, run.Seed, run.Anomalies[0])
	}
	s.count(run)
	return run
}

func runOf(trial trialloop.Run) campaign.Run {
	result := trial.Result
	if trial.Crash != nil && result.Verdict == "" {
		result = checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Violations: []anomaly.Violation{*trial.Crash}}
	}
	if trial.Err != nil && result.AsClaimed != checker.NotAsClaimed { // a later error voids a pass, but not a violation
		result = checker.Result{}
	}
	run := campaign.NewRun(result, trial.Manifest)
	if result.Verdict == "" {
		run.Why = oneline.Error(trial.Err)
	}
	return run
}

// saveRun copies the run directory to dir, replacing what a killed session may have left there.
func saveRun(dir string, trial trialloop.Run) error {
	if err := fileversion.CheckDir(dir); err != nil {
		return err
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return trial.Save(dir, runreport.Write)
}
