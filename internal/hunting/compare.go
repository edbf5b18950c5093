package hunting

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/compare/experiment"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/gotest"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// maxComparedSeeds limits the seeds of a comparison, which saves every run.
const maxComparedSeeds = 100

// A side is one system of a comparison. Each is a call of Check, so it has its own workers, saved failures and
// reproduce commands.
type side struct {
	*checkCall
	search *search
	// totals has the compared trials, and measured the one before them.
	totals, measured *tally
}

// Compare runs the same trials against each target. The targets must have distinct names and the same Defaults.
func Compare(t testing.TB, all []harness.Trial) {
	t.Helper()
	sides, isWorker := make([]*side, len(all)), false
	for i, trial := range all {
		sides[i] = &side{checkCall: newCheckCall(t, ForRun, trial, Options{})}
		sides[i].relay = sides[0].relay
		_, isWorker = sides[i].asWorker()
		defer func() { sides[i].stopProgress() }()
	}
	if isWorker {
		return
	}
	gotest.DisableCache()
	ctx, done := testContext(t)
	defer done()
	if err := runComparison(ctx, t, sides); err != nil {
		sides[0].fatal(ctx, err)
	}
}

func runComparison(ctx context.Context, t testing.TB, sides []*side) error {
	t.Helper()
	for _, s := range sides {
		requested, _, ok, err := s.requestedTrial()
		if replayed, _ := history.ReadManifest(requested.Replay); replayed.Target != "" && replayed.Target != s.trial.Target.Name {
			continue
		}
		if ok {
			_, err = s.run(ctx)
		}
		if ok || err != nil {
			return err
		}
	}
	shared, err := sharedTrial(ctx, sides)
	if err != nil {
		return err
	}
	for _, s := range sides {
		if s.search, err = s.newSearch(ctx); err != nil {
			return err
		}
		if _, _, err := s.replaySaved(ctx, s.search); err != nil {
			return err
		}
	}
	dir, err := runfiles.CreateDir(sides[0].search.options.Dir, "compare", time.Now())
	if err != nil {
		return err
	}
	_ = os.Remove(filepath.Join(dir, history.LogsDir)) // each run has its own
	shared.Seed = sides[0].search.firstSeed
	systems := make([]experiment.System, len(sides))
	for i, s := range sides {
		if systems[i], err = s.forExperiment(ctx, shared, dir); err != nil {
			return err
		}
	}
	return reportComparison(ctx, t, sides, experiment.Run(ctx, systems, sides[0].experimentOptions()), dir)
}

// sharedTrial returns the settings of all sides, with the first workload that they all support.
func sharedTrial(ctx context.Context, sides []*side) (spec.Trial, error) {
	shared := spec.Trial{}.WithDefaults(sides[0].trial.Target.Defaults)
	if own := sides[0].trial.Workload; own != nil {
		shared.Workload = own.Name()
	}
	var first error
	example, err := mix.WithSupportedWorkload(shared, func(t spec.Trial) (example harness.Trial, err error) {
		for _, s := range sides {
			if example, err = s.options.Catalog.Apply(ctx, t, s.trial); err != nil {
				first = cmp.Or(first, err)
				break
			}
		}
		return example, err
	})
	if err != nil {
		return shared, fmt.Errorf("the systems cannot run the same trial: %w", first)
	}
	shared.Workload = example.Workload.Name()
	return shared.Or(spec.Trial{Nemesis: spec.DefaultNemesis}), nil
}

// forExperiment returns the side as a system that runs the shared trial in its workers, and saves the runs in dir.
func (s *side) forExperiment(ctx context.Context, shared spec.Trial, dir string) (experiment.System, error) {
	name := s.trial.Target.String()
	tallyIn := func(dir string) *tally {
		totals := s.search.newTally(shared.Seed)
		totals.options.Dir, totals.savesAll = dir, true
		return totals
	}
	s.search.options.Dir = dir
	s.totals, s.measured = tallyIn(dir), tallyIn(filepath.Join(dir, experiment.MeasurementsDir))
	example, err := s.options.Catalog.Apply(ctx, shared, s.trial)
	return experiment.System{
		Name: name, Example: example,
		Measure: func(ctx context.Context, t spec.Trial) experiment.Outcome {
			return s.runTrial(ctx, t.Or(shared), s.measured)
		},
		Run: func(ctx context.Context, t spec.Trial) experiment.Outcome {
			return s.runTrial(ctx, t.Or(shared), s.totals)
		},
	}, err
}

// runTrial runs one trial in a worker, and adds it to totals.
func (s *side) runTrial(ctx context.Context, trial spec.Trial, totals *tally) (outcome experiment.Outcome) {
	err := s.search.workers.RunOne(ctx, trial, func(run trialloop.Run) error {
		outcome.Err = run.Err
		if _, err := totals.add(run); err != nil || run.NoManifest != nil {
			return err
		}
		outcome = experiment.OutcomeOf(run, totals.saved[len(totals.saved)-1])
		return nil
	})
	if err != nil && ctx.Err() == nil {
		countReason(totals.NotRun, oneline.Error(err))
	}
	outcome.Err = cmp.Or(err, outcome.Err)
	return outcome
}

// experimentOptions returns what the test's flags ask for.
func (s *side) experimentOptions() experiment.Options {
	seeds := cmp.Or(s.options.Seeds, 1)
	if s.options.For > 0 {
		seeds = cmp.Or(s.options.Seeds, maxComparedSeeds)
	}
	if seeds > maxComparedSeeds {
		seeds = maxComparedSeeds
		s.t.Logf("a comparison saves every run, so it stops after %d seeds", seeds)
	}
	return experiment.Options{Seed: s.search.firstSeed, Seeds: seeds, For: s.options.For, StopAtFailure: !s.options.KeepGoing, Progress: s.search.options.Progress}
}

// reportComparison writes the page, logs the table, and fails the test for each side that has not passed.
func reportComparison(ctx context.Context, t testing.TB, sides []*side, outcome experiment.Result, dir string) error {
	t.Helper()
	var runs []string
	results := make([]Result, len(sides))
	for i, s := range sides {
		s.stopProgress()
		results[i] = s.totals.result()
		runs = append(runs, results[i].saved...)
		if slices.ContainsFunc(outcome.Outcomes[i], func(o experiment.Outcome) bool { return o.Measuring }) {
			results[i] = s.measured.result()
			runs = append(runs, results[i].saved...)
		}
		if outcome.Measurements[i].Checked() {
			runs = append(runs, s.measured.saved...)
		}
		results[i].Interrupted = ctx.Err() != nil
	}
	if !slices.ContainsFunc(results, func(r Result) bool { return r.Conformance() == checker.NotAsClaimed }) {
		sides[0].relay.endIfSkipped()
	}
	command := sides[0].shortCommand(seedFlag, fmt.Sprint(sides[0].search.firstSeed))
	summary, err := runreport.WriteComparison(dir, command, runs)
	if summary == "" {
		reportSides(ctx, sides, results)
		return err
	}
	if slices.ContainsFunc(sides, func(s *side) bool { return worker.IsVirtual(s.trial.World) != worker.IsVirtual(sides[0].trial.World) }) {
		summary += "only some systems ran in simulated time, so their latencies and throughput are not comparable\n"
	}
	if outcome.Once {
		summary = cases.OneSample + "; -rashomon.seeds takes more.\n\n" + summary
	}
	if outcome.Shortened != "" {
		summary += outcome.Shortened + "; raise go test's -timeout\n"
	}
	if ctx.Err() != nil {
		summary = "the comparison is incomplete, because " + whyInterrupted(ctx) + "\n\n" + summary
	}
	t.Logf("comparison of %d systems\n\n%sreproduce: %s\nreport: %s", len(sides), summary, command, filepath.Join(dir, history.ReportFile))
	if err != nil {
		t.Errorf("%v; set System.Faults to faults that the worlds of all systems support", err)
	}
	reportSides(ctx, sides, results)
	return nil
}

// reportSides examines, saves and reports the failure of one side after another.
func reportSides(ctx context.Context, sides []*side, results []Result) {
	for i, s := range sides {
		s.t.Helper()
		if results[i].Conformance() != checker.AsClaimed {
			s.search.announceAndExamine(ctx, &results[i])
			s.saveFindings(results[i].Findings)
			s.report(ctx, s.search, results[i])
		}
	}
}
