package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/reports"
)

// maxRepeat bounds the seeds of one comparison.
const maxRepeat = 1000

// compareDuration is such that four systems in containers take less than five
// minutes, images at hand: each some 10 s to start, 2 s of quiet, 10 s of faults,
// 3 s and an election to recover, some 10 s for the final reads, the check, the
// report and taking the containers down.
const compareDuration = 10 * time.Second

func (c Command) compareCommand() *cobra.Command {
	flags := trialFlags{of: c, comparing: true}
	var repeat int
	var verbose bool
	command := &cobra.Command{
		Use:   "compare [TARGET[:OPTIONS]]…",
		Short: "Run several targets under the same faults and compare the results",
		Long: `Runs one trial per target, one after another, with the same seed. Every target gets
the same operations and the same fault schedule. A fault aimed at the leader hits
whichever node leads that target at the time.

Without arguments, it compares the default targets for the chosen world. If a target
cannot be run, the error is reported and the comparison continues. With --repeat,
each target runs under several seeds and the metrics get confidence intervals.`,
		Example: c.example(`  NAME compare
  NAME compare TARGET CHOICE --seed 7
  NAME compare --nemesis rooms:n1,n2,n3/n4,n5 --repeat 5
  NAME compare --world docker`),
		ValidArgsFunction: c.completeTarget,
		RunE: func(command *cobra.Command, names []string) error {
			described, err := flags.spec(command, "")
			if err == nil {
				described, err = described.WithReplayed()
			}
			if err != nil {
				return err
			}
			flags.world, flags.seed = cmp.Or(described.World, flags.world), described.Seed
			if len(names) == 0 {
				if names = c.comparedIn(flags.world); len(names) == 0 {
					_, err := worldByName(flags.world)
					return cmp.Or(err, fmt.Errorf("the %s world has no default targets; name the targets to compare", flags.world))
				}
			}
			return flags.compare(command, described, names, repeat, verbose)
		},
	}
	flags.register(command, compareDuration)
	flags.ci.register(command)
	command.Flags().IntVar(&repeat, "repeat", 1, "number of trials per target, with consecutive seeds")
	group(command.Flags(), loadFlags, "repeat")
	command.Flags().BoolVarP(&verbose, "verbose", "v", false, "print all tables, more violations and the fault schedule")
	group(command.Flags(), outputFlags, "verbose")
	printsVerdict(command, "the comparison (the contents of comparison.json)")
	return command
}

// comparedIn are the systems that a world compares without a list.
func (c Command) comparedIn(world string) (names []string) {
	for _, system := range c.Targets {
		if slices.Contains(system.ComparedIn, world) {
			names = append(names, system.Name)
		}
	}
	return names
}

func (f *trialFlags) compare(command *cobra.Command, described spec.Trial, names []string, repeat int, verbose bool) error {
	if repeat < 1 || repeat > maxRepeat {
		return badFlag("repeat", repeat, "must be between 1 and %d", maxRepeat)
	}
	// All targets get the same rate, phases and schedule, whatever their defaults.
	shared := described.Or(spec.Trial{Workload: f.workload, Nemesis: f.nemesis, Rate: f.rate, Warmup: f.quiet, Duration: f.duration, Recovery: f.recovery})
	if len(shared.Waits) == 0 && shared.Replay == "" {
		shared.Interval = f.interval
	}
	resolve := func(name string) (harness.Trial, error) {
		shared.Target, shared.Seed = name, f.seed
		return f.of.catalog().Resolve(command.Context(), shared)
	}
	var trials []harness.Trial
	var all []reports.Tried
	for _, name := range names {
		trial, err := resolve(name)
		if err != nil {
			return err
		}
		trials = append(trials, trial)
		all = append(all, reports.Tried{Name: name})
	}
	if err := f.prepare("compare-" + shared.Workload); err != nil {
		return err
	}
	first := f.seed
	tell := progress{out: command.ErrOrStderr(), began: time.Now(), of: len(names) * repeat}
	var interrupted, afterwards error
	untried := 0
rounds: // by seed, so that an interrupted comparison has tried all alike
	for round := range repeat {
		seed := first + uint64(round)
		f.seed = seed
		for i, trial := range trials {
			tell.begin(trial.Target, seed)
			trial, err := resolve(names[i])
			if err != nil {
				return err
			}
			trial.Progress, trial.Report = command.ErrOrStderr(), reports.Write
			trial.Dir = filepath.Join(f.dir, runName(i, names[i], seed, repeat))
			run, result, err := harness.Run(command.Context(), trial)
			if err != nil && result.Verdict != "" {
				afterwards, err = errors.Join(afterwards, fmt.Errorf("%s: %w", trial.Target, err)), nil
			}
			switch {
			case err != nil && command.Context().Err() != nil:
				interrupted = err
				all[i].Untried = append(all[i].Untried, reports.Untried{Seed: seed, Reason: err.Error()})
				break rounds
			case err != nil: // the others count all the same
				untried++
				all[i].Untried = append(all[i].Untried, reports.Untried{Seed: seed, Reason: err.Error()})
				fmt.Fprintf(command.ErrOrStderr(), "%s could not be run: %s\n", trial.Target, oneLine(err))
			default:
				run.History = history.History{} // reports read it again
				all[i].Runs = append(all[i].Runs, reports.Entry{Run: run, Result: result})
			}
		}
	}
	described.Seed = first
	if err := f.conclude(command, described, all, names, repeat, verbose); err != nil {
		return failureError{errors.Join(interrupted, err)}
	}
	if untried > 0 {
		afterwards = errors.Join(afterwards, fmt.Errorf("%d of %d trials could not be run", untried, len(trials)*repeat))
	}
	var runs []reports.Entry
	for _, tried := range all {
		runs = append(runs, tried.Runs...)
	}
	return f.ci.conclude(command, errors.Join(afterwards, interrupted), runs...)
}

// conclude writes and prints the comparison of what there is.
func (f *trialFlags) conclude(command *cobra.Command, described spec.Trial, all []reports.Tried, names []string, repeat int, verbose bool) error {
	again := shell(slices.Concat([]string{f.of.Name, "compare"}, names, described.Flags()))
	if repeat > 1 {
		again += fmt.Sprintf(" --repeat %d", repeat)
	}
	comparison := reports.NewComparison(again, all)
	if err := reports.WriteComparison(f.dir, comparison); err != nil {
		return err
	}
	result := outputOf(command)
	result.document, result.report = comparison, filepath.Join(f.dir, history.ReportFile)
	out := command.OutOrStdout()
	if verbose {
		comparison.Text(out)
		fmt.Fprintf(out, "\ndata           %s", filepath.Join(f.dir, reports.ComparisonFile))
	} else {
		reports.ComparisonSummary(out, comparison)
	}
	fmt.Fprintf(out, "\nreproduce      %s\nreport         %s\n", again, result.report)
	return nil
}

// runName is a run's directory within the comparison's: "2-raft-reads-local".
func runName(i int, name string, seed uint64, repeat int) string {
	name = fmt.Sprintf("%d-%s", i+1, strings.NewReplacer(":", "-", "=", "-", ",", "-", "/", "-").Replace(name))
	if repeat > 1 {
		name += fmt.Sprintf("-seed-%d", seed)
	}
	return name
}

// progress tells how far a comparison has come.
type progress struct {
	out      io.Writer
	began    time.Time
	done, of int
}

func (p *progress) begin(target harness.Target, seed uint64) {
	left := ""
	if p.done > 0 {
		rest := time.Since(p.began) / time.Duration(p.done) * time.Duration(p.of-p.done)
		left = fmt.Sprintf(", about %v left", rest.Round(time.Second))
	}
	p.done++
	fmt.Fprintf(p.out, "trial %d of %d: %s, seed %d%s\n", p.done, p.of, target, seed, left)
}
