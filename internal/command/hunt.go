package command

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/hunting"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// variesBySeed is the default that the help shows for the flags in variedFlags.
const variesBySeed = "varies by seed"

// variedFlags are the flags for which each seed chooses a value, unless they are given.
var variedFlags = []string{"workload", "nemesis", "interval", "rate", "nodes", "warmup", "duration", "recovery", "sync-time", "deletes"}

// huntFlags are those of run, and how many trials there are.
type huntFlags struct {
	trialFlags
	seeds, parallel int
	length, shrink  time.Duration
	keepGoing       bool
	repeatEvery     int
}

func (c Command) huntCommand() *cobra.Command {
	flags := huntFlags{trialFlags: trialFlags{of: c}}
	command := &cobra.Command{
		Use:   "hunt [TARGET[:OPTIONS]]",
		Short: "Run a target with many seeds until it violates its claim",
		Long: `Runs many trials of one target with consecutive seeds. In the simulation (--world sim,
the default), a trial takes a fraction of a second and several run in parallel.
That includes a YAML target file whose nodes are a Go main package ("go: ./cmd/store"),
which is built and runs unmodified. Targets that run other programs are tested in real
time, one trial at a time unless --parallel is given; --world sim simulates them too.

Each seed picks its own workload, faults, timing, request rate, cluster size and
target settings at random. Setting one of those flags fixes the value for all seeds,
except that --nemesis only limits the faults to choose from, unless you also set
their timing.

The hunt stops at the first violation that the target's claim does not allow, unless
--keep-going is given. Anomalies that appear together are reported as one finding.
For each anomaly, the run with the earliest violation is saved, with its report and
the command that reproduces it. The other runs are discarded.`,
		Example: c.example(`  NAME hunt TARGET
  NAME hunt ./store.yaml
  NAME hunt CHOICE --seeds 10000 --keep-going
  NAME hunt TARGET --for 10m --workload set --nemesis kill
  NAME hunt TARGET --world process --for 8h --parallel 2`),
		Args:              operands(0, 1, c.oneTarget()),
		ValidArgsFunction: c.completeOneTarget,
		RunE:              flags.hunt,
	}
	flags.register(command, runDuration)
	own := command.Flags()
	own.IntVar(&flags.seeds, "seeds", hunting.DefaultSeeds, "maximum number of seeds to run; no limit with --for unless given")
	own.Var(timespan.NewFlag(&flags.length, 0), "for", "start no new trials after this long (default: no limit)")
	own.IntVar(&flags.parallel, "parallel", 0, "number of concurrent trials (default: one per CPU in the simulation, otherwise 1)")
	own.Var(timespan.NewFlag(&flags.shrink, 0), "shrink", "time to spend shrinking one run of each unexpected violation (--world sim only)")
	own.BoolVar(&flags.keepGoing, "keep-going", false, "continue after the first unexpected violation")
	own.IntVar(&flags.repeatEvery, "repeat-every", 0, "replay one in `n` simulated seeds, to check that they repeat (default: 100)")
	own.Lookup("seed").Usage = "`number` of the first seed (default: random, and printed)"
	own.Lookup("dir").Usage = "`directory` for the saved runs (default: runs)"
	own.Lookup("duration").Usage = "how long to inject faults"
	own.Lookup("interval").Usage = "mean time between faults"
	own.Lookup("rate").Usage = "total `number` of operations per second, or -1 for no limit"
	group(own, searchFlags, "seeds", "seed", "for", "parallel", "shrink", "keep-going", "repeat-every")
	printsSummary(command, "the findings")
	own.Lookup("world").DefValue = sim.World().Name()
	for _, flag := range variedFlags {
		own.Lookup(flag).DefValue = variesBySeed
	}
	return command
}

// validate rejects values that no hunt can have, and those that would be taken for the default.
func (f *huntFlags) validate(command *cobra.Command) error {
	given := command.Flags().Changed
	switch {
	case f.seeds < 1 || f.seeds > hunting.MaxSeeds:
		return badFlag("seeds", f.seeds, "must be between 1 and %d", hunting.MaxSeeds)
	case given("for") && f.length <= 0:
		return badFlag("for", f.length, "must be a positive duration, such as 10m")
	case given("parallel") && (f.parallel < 1 || f.parallel > hunting.MaxParallel):
		return badFlag("parallel", f.parallel, "must be between 1 and %d", hunting.MaxParallel)
	case f.shrink < 0:
		return badFlag("shrink", f.shrink, "must not be negative")
	case given("repeat-every") && f.repeatEvery < 1:
		return badFlag("repeat-every", f.repeatEvery, "must be positive")
	}
	return nil
}

func (f *huntFlags) hunt(command *cobra.Command, args []string) error {
	trial, err := f.asked(command, args)
	if err != nil {
		return err
	}
	options := hunting.Options{
		Catalog: f.of.catalog(), For: f.length, Parallel: f.parallel, KeepGoing: f.keepGoing, Shrink: f.shrink, RepeatEvery: f.repeatEvery,
		Dir: cmp.Or(f.dir, "runs"), Progress: command.ErrOrStderr(), Report: runreport.Write,
		Announce: func(s summary.Summary) string { return announce(command, s) },
	}
	if command.Flags().Changed("seeds") {
		options.Seeds = f.seeds
	}
	_, example, err := mix.Resolve(command.Context(), trial, options.Catalog)
	if err = cmp.Or(err, f.validate(command)); err != nil {
		return err
	}
	if f.shrink > 0 && !worker.IsVirtual(example.World) {
		return fmt.Errorf(`--shrink requires --world sim, not %s; run "%s shrink DIR" on a saved run instead`, example.World.Name(), f.of.Name)
	} else if f.repeatEvery > 0 && !worker.IsVirtual(example.World) {
		return fmt.Errorf("--repeat-every requires --world sim, not %s", example.World.Name())
	}
	result, err := hunting.Run(command.Context(), trial, options)
	if err != nil {
		return failureError{err}
	}
	found, described := findings{result}, hunting.Describe(result)
	brief := described.Brief()
	fmt.Fprint(details(command), described.Text(f.of.Name))
	for _, row := range (cause.Statement{Rows: brief.Cause, Advice: brief.Advice}).RowsWithAdvice() {
		oneline.Fprintf(details(command), "%-14s %s\n", row.Label, row.Text)
	}
	path := result.Page
	oneline.Fprintf(details(command), "\nreport         %s\n", path)
	err = found.conclude()
	out := outputOf(command)
	out.document, out.report = found.document(trial.Target, path, err), path
	brief = f.of.summarizeHunt(brief, result, worker.IsVirtual(example.World), path)
	if brief.Verdict == summary.Pass && slices.Contains(result.NotTested, counts.Untested{Text: simlimits.Races}) {
		brief.Next = f.of.huntInRealTime(command.Context(), trial)
	}
	out.summarize(brief)
	return err
}

// huntInRealTime returns the command that tries the races which a simulated hunt cannot reach.
func (c Command) huntInRealTime(ctx context.Context, trial spec.Trial) summary.Row {
	trial.World, trial.Seed, trial.SyncTime, trial.Age = "", 0, 0, 0
	if _, example, err := mix.Resolve(ctx, trial, c.catalog()); err == nil && worker.IsVirtual(example.World) {
		trial.World = worldrules.Process
	}
	row := c.next(slices.Concat([]string{"hunt", trial.Target}, trial.Flags(), []string{"--for", "5m"})...)
	row.Label = "in real time"
	return row
}

// summarizeHunt adds the next command and the hunt's page to the summary of a hunt.
func (c Command) summarizeHunt(s summary.Summary, result hunting.Result, simulated bool, page string) summary.Summary {
	if s.Verdict != summary.Fail {
		s.Path = summary.Row{Label: "report", Text: page}
		return s
	}
	s.Add("all seeds", page)
	switch finding := result.Findings[0]; {
	case !finding.Checked:
		s.Next = summary.Row{Label: "reproduce", Text: finding.Command}
	case simulated && finding.ShrunkDir != "":
		s.Next = c.next("explain", finding.ShrunkDir)
	default:
		s.Next = c.next("shrink", finding.Dir)
	}
	return s
}
