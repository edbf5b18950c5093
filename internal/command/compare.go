package command

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/compare"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/reports"
)

// firstComparison keeps the command without arguments, which new users try first, short. Its timing is measured like any other.
var firstComparison = spec.Trial{Nemesis: "partition,kill,clock:if-supported"}

func (c Command) compareCommand() *cobra.Command {
	flags := trialFlags{of: c}
	var repeat int
	var verbose bool
	command := &cobra.Command{
		Use:   "compare [TARGET[:OPTIONS]]…",
		Short: "Run several targets under the same faults and compare the results",
		Long: `Measures how long each target takes to fail over and to recover. Then it runs one trial
per target, with the same seed and with one schedule, rate and timeout that suit the
slowest. The schedule cuts off the leader, cuts off a follower and kills the leader,
as far as --nemesis allows, and ends with short faults of every kind. Clients stay on
their side of a partition. Timing that you set stays as it is.

Without arguments, it compares the default targets for the chosen world. In the process
world, the faults then default to partitions, kills and, where supported, clock faults.

If a target cannot be run, the error is reported and the comparison continues. With
--repeat, each target runs under several seeds and the metrics get confidence intervals.`,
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
			world := cmp.Or(described.World, flags.given.World)
			if len(names) == 0 {
				if names = c.comparedIn(world); len(names) == 0 {
					_, err := worldByName(world)
					return cmp.Or(err, fmt.Errorf("the %s world has no default targets; name the targets to compare", world))
				}
				if world == process.World().Name() && described.Replay == "" && described.Nemesis == "" {
					described = described.Or(firstComparison)
				}
			}
			return flags.compare(command, described, names, repeat, verbose)
		},
	}
	flags.register(command, compare.DefaultDuration)
	flags.ci.register(command)
	for _, name := range []string{"duration", "interval", "warmup", "recovery"} {
		command.Flags().Lookup(name).DefValue = "measured"
	}
	command.Flags().IntVar(&repeat, "repeat", 1, "number of trials per target, with consecutive seeds")
	group(command.Flags(), loadFlags, "repeat")
	command.Flags().BoolVarP(&verbose, "verbose", "v", false, "print the claims, all tables, more violations, the fault schedule and each trial's progress")
	group(command.Flags(), outputFlags, "verbose")
	printsVerdict(command, "the comparison (the contents of comparison.json)")
	return command
}

// comparedIn are the systems that a world compares without a list.
func (c Command) comparedIn(world string) (names []string) {
	return xslices.FilterMap(c.Targets, func(system harness.System) (string, bool) {
		return system.Name, slices.Contains(system.ComparedIn, world)
	})
}

// buildCompared builds the Go packages of all systems. It refuses simulated programs beside real ones, whose times
// could not be compared.
func buildCompared(command *cobra.Command, systems []compare.System) error {
	var simulated, other *harness.Trial
	for _, system := range systems {
		trial, err := system.Trial(1)
		if err == nil {
			err = worker.BuildPackages(command.Context(), trial, command.ErrOrStderr())
		}
		switch {
		case err != nil:
			return err
		case !worker.IsVirtual(trial.World):
			other = &trial
		case programs.UsesProcesses(trial.Target):
			simulated = &trial
		}
	}
	if simulated != nil && other != nil {
		return fmt.Errorf("%s defaults to the simulation and %s to the %s world; choose one for all with --world", simulated.Target, other.Target, other.World.Name())
	}
	return nil
}

// withoutProgress silences a system's trials in local processes. Other worlds report what they build or pull.
func withoutProgress(system compare.System) compare.System {
	newTrial := system.Trial
	system.Trial = func(seed uint64) (harness.Trial, error) {
		trial, err := newTrial(seed)
		if err == nil && trial.World.Name() == process.World().Name() {
			trial.Progress = nil
		}
		return trial, err
	}
	return system
}

func (f *trialFlags) compare(command *cobra.Command, described spec.Trial, names []string, repeat int, verbose bool) error {
	if repeat < 1 || repeat > compare.MaxRepeat {
		return badFlag("repeat", repeat, "must be between 1 and %d", compare.MaxRepeat)
	}
	systems, err := compare.Specs(command.Context(), f.of.catalog(), described, command.ErrOrStderr(), names...)
	if err != nil {
		return err
	}
	if err := buildCompared(command, systems); err != nil {
		return err
	}
	if !verbose {
		systems = xslices.Map(systems, withoutProgress)
	}
	example, err := systems[0].Trial(described.Seed)
	if err != nil {
		return err
	}
	if err := f.prepare("compare-" + example.Workload.Name()); err != nil {
		return err
	}
	described.Seed = cmp.Or(described.Seed, spec.RandomSeed())
	again := shellwords.Join(slices.Concat([]string{f.of.Name, "compare"}, names, described.Flags()))
	if repeat > 1 {
		again += fmt.Sprintf(" --repeat %d", repeat)
	}
	result, err := compare.Run(command.Context(), systems, compare.Options{
		Seed: described.Seed, Repeat: repeat, Dir: f.dir, Command: again, Progress: command.ErrOrStderr(),
		Workers: !testing.Testing(), // A test that calls the command may not serve as its worker.
	})
	if result == nil {
		return failureError{err}
	}
	output, out := outputOf(command), command.OutOrStdout()
	output.document, output.report = result.Comparison, result.Report
	if verbose {
		result.Comparison.Text(out)
		oneline.Fprintf(out, "\ndata           %s\n", filepath.Join(result.Dir, reports.ComparisonFile))
	} else {
		brief, unread := os.ReadFile(filepath.Join(result.Dir, cases.TextFile))
		err = errors.Join(err, unread)
		fmt.Fprint(out, string(brief))
	}
	oneline.Fprintf(out, "reproduce      %s\nreport         %s\n", again, result.Report)
	verdict := f.ci.conclude(command, err, result.Runs...)
	if verdict == nil {
		output.reason = runsReason(slices.Concat(result.Runs, result.Allowed))
	}
	return verdict
}
