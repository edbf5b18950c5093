// Package compare runs several systems under the same operations and faults, and sums up what each
// one refused and what it got wrong. It is the library behind the compare command.
package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/rundir"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/compare/experiment"
	"github.com/rashomon-io/rashomon/internal/results/promises"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/reports"
)

// MaxRepeat is the limit of Options.Repeat.
const MaxRepeat = 1000

// Options configure a comparison. The zero value is valid.
type Options struct {
	// Seed is the seed of each system's first trial. The default is random.
	Seed uint64
	// Repeat is the number of trials per system, with consecutive seeds. The default is 1; with
	// more, the metrics get confidence intervals.
	Repeat int
	// Dir is a new or empty directory for the runs, comparison.json and report.html. The default
	// is runs/compare-TIME.
	Dir string
	// Command is shown in the reports as the way to repeat the comparison.
	Command string
	// Progress, if not nil, receives a line for each trial that begins or cannot be run.
	Progress io.Writer
	// Workers runs each simulated trial of [Specs] in a new process of this program, which makes a seed repeat it.
	// The program's main function must then call hunt.Main first.
	Workers bool
}

// A Result is the outcome of a comparison.
type Result struct {
	// Comparison is the content of comparison.json. [reports.ComparisonSummary] prints it.
	Comparison reports.Comparison
	// AsClaimed is NotAsClaimed if any run broke its target's claim. Otherwise it is Undecided if
	// any trial was inconclusive or did not run.
	AsClaimed checker.Conformance
	// Runs are the trials that have a verdict, ordered by system and seed, without their histories.
	Runs []reports.Entry
	// Allowed are the measuring trials whose violations the comparison shows, although the claim allows them.
	Allowed []reports.Entry
	// Dir is the comparison's directory, and Report the path of its HTML page.
	Dir, Report string
}

// Run measures each system in a short trial, runs all of them with one timing that suits the slowest, and writes the
// comparison. It runs every system under one seed before it takes the next, so that stopping early leaves them
// comparable. If ctx has a deadline, it leaves out the cases and seeds that do not fit.
//
// A trial that cannot be run does not stop the others. In that case, or if ctx ends, Run returns
// the result of the remaining trials together with an error. The result is nil only if no
// comparison was written.
func Run(ctx context.Context, systems []System, options Options) (*Result, error) {
	if options.Workers && worker.IsWorker() {
		return nil, errors.New("compare: Run was called in a worker process; call hunt.Main first in main")
	}
	c, err := newComparison(systems, options)
	if err != nil {
		return nil, err
	}
	interrupted := c.runAll(ctx)
	result := &Result{Comparison: reports.NewComparison(c.Command, c.withExtras()), Dir: c.Dir, Report: filepath.Join(c.Dir, history.ReportFile)}
	if err := reports.WriteComparison(c.Dir, result.Comparison); err != nil {
		return nil, errors.Join(interrupted, err)
	}
	for _, tried := range c.tried {
		result.Runs = append(result.Runs, pooled(tried.Runs)...)
	}
	result.Allowed = xslices.FilterMap(c.extras, func(extra experiment.Outcome) (reports.Entry, bool) {
		extra.Result.AsClaimed = checker.AsClaimed // A measurement need not test the whole claim.
		return reports.Entry{Run: extra.Run, Result: extra.Result}, len(extra.Result.Violations) > 0
	})
	result.AsClaimed = conformance(result.Runs, c.planned())
	if c.failed > 0 {
		c.errs = append(c.errs, fmt.Errorf("%d of %d trials could not be run", c.failed, c.planned()))
	}
	return result, errors.Join(append(c.errs, interrupted)...)
}

// pooled returns a copy of one system's runs, in which those pass that the others make up for.
func pooled(runs []reports.Entry) []reports.Entry {
	var tally promises.Tally
	for _, run := range runs {
		tally.Add(run.Run.Manifest.Seed, run.Result.Promises)
	}
	return xslices.Map(runs, func(run reports.Entry) reports.Entry {
		if run.Result.AsClaimed == checker.Undecided && tally.MakesUpFor(run.Result.Promises) {
			run.Result.AsClaimed = checker.AsClaimed
		}
		return run
	})
}

func conformance(runs []reports.Entry, planned int) checker.Conformance {
	switch {
	case slices.ContainsFunc(runs, func(e reports.Entry) bool { return e.Result.AsClaimed == checker.NotAsClaimed }):
		return checker.NotAsClaimed
	case len(runs) < planned, slices.ContainsFunc(runs, func(e reports.Entry) bool { return e.Result.AsClaimed != checker.AsClaimed }):
		return checker.Undecided
	}
	return checker.AsClaimed
}

// A comparison is the state of one call of Run.
type comparison struct {
	Options
	systems []System
	tried   []reports.Tried      // by system
	extras  []experiment.Outcome // by system; they only give figures
	failed  int                  // trials that could not be run
	errs    []error              // from trials that have a verdict, such as a failed cleanup
}

// newComparison validates the arguments, fills in the defaults and creates the directory.
func newComparison(systems []System, options Options) (*comparison, error) {
	if len(systems) == 0 {
		return nil, errors.New("compare: there are no systems to compare")
	}
	if options.Repeat < 0 || options.Repeat > MaxRepeat {
		return nil, fmt.Errorf("compare: invalid Repeat %d (want 1 to %d)", options.Repeat, MaxRepeat)
	}
	c := &comparison{Options: options, systems: systems}
	for _, system := range systems {
		if system.Trial == nil {
			return nil, fmt.Errorf("compare: the system %q has no Trial function", system.Name)
		}
		c.tried = append(c.tried, reports.Tried{Name: system.Name})
	}
	c.Seed, c.Repeat = cmp.Or(c.Seed, spec.RandomSeed()), max(c.Repeat, 1)
	c.Progress = cmp.Or(c.Progress, io.Discard)
	return c, c.makeDir()
}

func (c *comparison) makeDir() (err error) {
	if c.Dir == "" {
		c.Dir, err = runfiles.CreateDir("runs", "compare", time.Now())
		return err
	}
	entries, _ := os.ReadDir(c.Dir) // MkdirAll reports an unusable path
	// CreateRunDir leaves a directory for logs.
	if slices.ContainsFunc(entries, func(e os.DirEntry) bool { return e.Name() != history.LogsDir }) {
		return fmt.Errorf("compare: %s is not empty; choose a new or empty directory", c.Dir)
	}
	return rundir.Make(c.Dir)
}

// withExtras returns the runs of each system, followed by its measuring trial if that gives figures.
func (c *comparison) withExtras() []reports.Tried {
	all := slices.Clone(c.tried)
	for i, extra := range c.extras {
		if extra.Checked() {
			all[i].Runs = append(slices.Clip(all[i].Runs), reports.Entry{Run: extra.Run, Result: extra.Result})
		}
	}
	return all
}

func (c *comparison) planned() int { return len(c.systems) * c.Repeat }

// runAll runs the trials. It returns an error if ctx ended before they were done.
func (c *comparison) runAll(ctx context.Context) error {
	systems := make([]experiment.System, len(c.systems))
	for i, system := range c.systems {
		systems[i] = system.forExperiment(ctx, i+1, c.Options)
	}
	result := experiment.Run(ctx, systems, experiment.Options{Seed: c.Seed, Seeds: c.Repeat, Progress: c.Progress})
	if result.Shortened != "" {
		oneline.Fprintf(c.Progress, "%s\n", result.Shortened)
	}
	c.extras = result.Measurements
	var interrupted error
	for i, outcomes := range result.Outcomes {
		tried := &c.tried[i]
		for _, outcome := range outcomes {
			if outcome.Checked() {
				tried.Runs = append(tried.Runs, reports.Entry{Run: outcome.Run, Result: outcome.Result})
				if outcome.Err != nil {
					c.errs = append(c.errs, fmt.Errorf("%s: %w", systems[i].Name, outcome.Err))
				}
				continue
			}
			err := cmp.Or(outcome.Err, errors.New("the workload returned no verdict"))
			tried.Untried = append(tried.Untried, reports.Untried{Seed: outcome.Seed, Reason: err.Error()})
			if ctx.Err() == nil {
				c.failed++
			} else {
				interrupted = cmp.Or(interrupted, err)
			}
		}
	}
	if len(result.Outcomes[0]) < c.Repeat {
		return cmp.Or(interrupted, context.Cause(ctx))
	}
	return interrupted
}
