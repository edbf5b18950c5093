package command

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/attach"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/kubernetes"
	"github.com/rashomon-io/rashomon/harness/cluster/netns"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/rundir"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/reports/runreport"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

// attachWord comes before the file of a cluster that exists, in --world.
const attachWord = "attach:"

// runDuration is of the faults phase of one run.
const runDuration = harness.DefaultDuration

// worlds are what --world names, besides.
var allWorlds = []cluster.World{process.World(), netns.World(), docker.World(), kubernetes.World(), sim.World()}

// trialFlags are what run and compare have in common.
type trialFlags struct {
	ci ci
	of Command
	// given has the flags' values, and their defaults. The next fields are added to it by spec.
	given      spec.Trial
	waits      string
	settings   []string
	check      budgetFlags
	exceptions exceptionFlags // only for run
	dir        string
}

func (f *trialFlags) register(command *cobra.Command, duration time.Duration) {
	flags := command.Flags()
	flags.StringVar(&f.given.World, "world", process.World().Name(), "`name` of the environment that runs the nodes: process, netns, docker, kubernetes, sim (simulation), or attach:FILE (an existing cluster)")
	flags.StringVar(&f.given.Consent, "consent", "", "`name` of the attached cluster, to confirm that faults may damage it (--world attach:FILE only)")
	flags.IntVar(&f.given.Nodes, "nodes", 5, "number of nodes")
	flags.StringArrayVar(&f.settings, "set", nil, "`NAME=VALUE` of a setting that the target declares; may be repeated")
	flags.Var(timespan.NewFlag(&f.given.SyncTime, harness.DefaultSyncTime), "sync-time", "typical duration of an fsync (--world sim only)")
	flags.IntVar(&f.given.Age, "age", 0, "start from the disks of a cluster that has stored this `number` of writes, which its last node has missed (Go packages in --world sim only)")
	group(flags, clusterFlags, "world", "consent", "nodes", "set", "sync-time", "age")

	flags.StringVar(&f.given.Workload, "workload", spec.DefaultWorkload, "`name` or YAML file of the workload (see \"list workloads\"); if not set, one that the target supports")
	flags.IntVar(&f.given.Concurrency, "concurrency", 0, "number of clients, spread over the nodes (default: 4 per node, and 4 observers for most workloads)")
	flags.Float64Var(&f.given.Rate, "rate", 600, "total `number` of operations per second, or -1 for no limit; if not set, it is lowered for a slow system")
	flags.IntVar(&f.given.Operations, "operations", 0, "stop the workload after this many operations (default: no limit)")
	flags.IntVar(&f.given.Deletes, "deletes", 0, "`percentage` of updates that delete a key or remove from a set, from 1 to 50, or -1 for none (kv then keeps its own mix)")
	flags.Var((*byteSize)(&f.given.ValueSize), "value-size", "store each value as a self-checking payload of this size, from 32 to 1MiB (default: as an integer)")
	flags.Uint64Var(&f.given.Seed, "seed", 0, "`number` that seeds the random operations and faults (default: random, and printed)")
	group(flags, loadFlags, "workload", "concurrency", "rate", "operations", "deletes", "value-size", "seed")

	flags.StringVar(&f.given.Nemesis, "nemesis", spec.DefaultNemesis, "comma-separated `faults` to inject, or none (see \"list faults\")")
	flags.StringVar(&f.given.Replay, "replay", "", "replay the faults of the run directory or nemesis.jsonl at `path`; flags that are not given default to that run's settings")
	flags.Var(timespan.NewFlag(&f.given.Interval, nemesis.DefaultInterval), "interval", "mean time between faults; if not set, the schedule also waits for failovers and for the cluster to serve again")
	flags.StringVar(&f.waits, "waits", "", "`list` of the waits in an earlier run's schedule, as printed in its reproduce command")
	group(flags, faultFlags, "nemesis", "replay", "interval", "waits")

	flags.Var(timespan.NewFlag(&f.given.Quiet, 2*time.Second), "warmup", "how long to run the workload before the first fault")
	flags.Var(timespan.NewFlag(&f.given.Duration, duration), "duration", "how long to inject faults; if not set, a run may extend it while the schedule waits")
	flags.Var(timespan.NewFlag(&f.given.Recovery, 3*time.Second), "recovery", "how long to run the workload after the faults are healed")
	group(flags, phaseFlags, "warmup", "duration", "recovery")

	flags.Var(timespan.NewFlag(&f.given.Timeout, 250*time.Millisecond), "timeout", "timeout of each client operation; if not set, it is raised for a slow system")
	group(flags, waitFlags, "timeout")
	f.registerTimeouts(flags, timeoutFlagNames()...)

	flags.BoolVar(&f.given.FailFast, "fail-fast", false, "stop at the first violation and save the nodes' data directories (register workload only)")
	registerEngine(command, &f.given.Engine)
	group(flags, checkerFlags, "fail-fast")
	f.check.register(command)

	flags.StringVar(&f.dir, "dir", "", "new or empty `directory` for the results (default: runs/<name>-<time>)")
	group(flags, outputFlags, "dir")
}

// catalog gives meaning to the names on this command line.
func (c Command) catalog() spec.Catalog {
	return spec.Catalog{Program: c.Name, Target: c.target, World: namedWorld, Workloads: c.Workloads, Families: c.Families}
}

// spec validates the flags and returns the trial that they describe. Flags that are not on the
// command line are not set in it.
func (f *trialFlags) spec(command *cobra.Command, target string) (t spec.Trial, err error) {
	if err := cmp.Or(f.sound(command), oneOf("engine", string(f.given.Engine), engines)); err != nil {
		return t, err
	}
	t = f.given
	t.Target, t.CheckTime, t.CheckMemoryMiB, t.Allow, t.Forbid = target, f.check.time, f.check.memoryMB, f.exceptions.allow, f.exceptions.forbid
	if t.Settings, err = parseSettings(f.settings); err != nil {
		return t, err
	}
	flags := command.Flags()
	if flags.Changed("waits") {
		if t.Waits, err = history.ParseWaits(f.waits); err != nil {
			return t, fmt.Errorf("--waits: %w", err)
		}
	}
	for _, field := range t.Fields() {
		isText := flags.Changed(field.Flag) && reflect.TypeOf(field.Pointer).Elem().Kind() == reflect.String
		switch {
		case !flags.Changed(field.Flag):
			field.Clear()
		case isText && !field.IsSet() && field.Flag != "replay":
			return t, badFlag(field.Flag, `""`, "must not be empty")
		}
	}
	return t, nil
}

// parseSettings parses the values of --set.
func parseSettings(pairs []string) (map[string]string, error) {
	settings := map[string]string{}
	for _, pair := range pairs {
		name, value, ok := strings.Cut(pair, "=")
		if !ok {
			return nil, badFlag("set", pair, "must be NAME=VALUE")
		}
		settings[name] = value
	}
	return settings, nil
}

// namedWorld returns the world that the trial names. It leaves the default to package spec.
func namedWorld(t spec.Trial, target harness.Target) (cluster.World, error) {
	file, attaches := strings.CutPrefix(t.World, attachWord)
	switch {
	case attaches:
		existing, err := attach.Read(file)
		if err != nil {
			return nil, fmt.Errorf("--world: %w", err)
		}
		existing.Consent = t.Consent
		if err := existing.Validate(); err != nil {
			return nil, fmt.Errorf("--world, --consent: %w", err)
		}
		return attach.World(existing), nil
	case t.Consent != "":
		return nil, errors.New("--consent requires --world attach:FILE")
	case t.World == "" || target.World != nil && t.World == target.World.Name():
		return nil, nil
	}
	world, err := worldByName(t.World)
	if err == nil && target.File != "" {
		err = fromfile.Fits(target.File, t.World)
	}
	return world, err
}

func worldByName(name string) (cluster.World, error) {
	names := xslices.Map(allWorlds, cluster.World.Name)
	if i := slices.Index(names, name); i >= 0 {
		return allWorlds[i], nil
	}
	return nil, fmt.Errorf("unknown world %q (available: %s, attach:FILE)", name, strings.Join(names, ", "))
}

// shell is a command line that a POSIX shell splits into these words again.
func shell(words []string) string { return shellwords.Join(words) }

// prepare creates the directory for the results.
func (f *trialFlags) prepare(name string) error {
	if f.dir != "" {
		return makeEmptyDir(f.dir)
	}
	dir, err := runfiles.CreateDir("runs", name, time.Now())
	if err != nil {
		return failureError{err}
	}
	f.dir = dir
	return nil
}

// makeEmptyDir makes the run directory that the user has named.
func makeEmptyDir(dir string) error {
	entries, err := os.ReadDir(dir)
	if err == nil && len(entries) > 0 {
		return fmt.Errorf("--dir %s is not empty; choose a new or empty directory", dir)
	}
	if err := rundir.Make(dir); err != nil {
		return failureError{fmt.Errorf("cannot create --dir: %w", err)}
	}
	return nil
}

func (c Command) oneTarget() string {
	return "one target, such as " + c.example(`TARGET (see "NAME list targets")`)
}

// asked returns the one trial that a command line describes.
func (f *trialFlags) asked(command *cobra.Command, args []string) (spec.Trial, error) {
	t, err := f.spec(command, strings.Join(args[:min(len(args), 1)], ""))
	if err == nil {
		t, err = t.WithReplayed()
	}
	if err == nil && t.Target == "" {
		err = operandError(command, f.of.oneTarget())
	}
	return t, err
}

// summarizeRun returns the summary of a run, with the command that usually comes next.
func (c Command) summarizeRun(run *history.Run, result checker.Result) summary.Summary {
	s := summary.Of(run, result)
	switch {
	case run.Dir == "" || !run.IsTrial():
	case s.Verdict == summary.Fail && !summary.Finished(run):
		s.Next = summary.Row{Label: "reproduce", Text: run.Manifest.Command}
	case s.Verdict == summary.Fail:
		s.Next = c.next("shrink", run.Dir)
	case s.Verdict == summary.Inconclusive:
		s.Next = c.next("check", run.Dir, "-v")
	}
	return s
}

func (c Command) runCommand() *cobra.Command {
	flags := trialFlags{of: c}
	var confirmFor time.Duration
	command := &cobra.Command{
		Use:   "run [TARGET[:OPTIONS]]",
		Short: "Run one trial against a target and check the history",
		Long: `Starts a cluster, runs a workload while injecting faults, heals the cluster and
checks the history. The history, node logs and an HTML report are saved in a new
run directory, and runs/latest links to it.

TARGET is the name of a target or the path of a YAML target file. OPTIONS is a
comma-separated list of key=value pairs.

If --replay names a run that has been shrunk or explained, and its violation does not
recur, similar runs follow until they confirm the fix or one of them fails.`,
		Example: c.example(`  NAME run TARGET
  NAME run CHOICE --nemesis pause:leader --seed 7
  NAME run ./mystore.yaml
  NAME run TARGET --workload set --duration 1m
  NAME run --replay runs/latest`),
		Args:              operands(0, 1, c.oneTarget()),
		ValidArgsFunction: c.completeOneTarget,
		RunE: func(command *cobra.Command, args []string) error {
			described, err := flags.asked(command, args)
			if err != nil {
				return err
			}
			trial, err := c.catalog().Resolve(command.Context(), described)
			if len(args) == 0 && errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("%w; run this command in a checkout of the project that recorded the run, or name the target", err)
			} else if err != nil {
				return err
			}
			replayed, unchanged, err := c.openReplayed(command, described)
			switch given := command.Flags().Changed("confirm-for"); {
			case err != nil:
				return err
			case confirmFor < 0:
				return badFlag("confirm-for", confirmFor, "must not be negative")
			case given && confirmFor > 0 && !unchanged:
				return errors.New("--confirm-for needs the unchanged --replay of a run")
			}
			checked, recorded := described, replayed
			if unchanged {
				replayed, checked = replayed.WithCounts(described)
			}
			confirms := unchanged && confirmFor > 0 && (replayed.Similar.Counted() || fixcheck.AlwaysChecked(replayed.Manifest) || command.Flags().Changed("confirm-for"))
			if flags.dir != "" { // what cannot be is told before anything is built
				if err := makeEmptyDir(flags.dir); err != nil {
					return err
				}
			}
			foreground, err := c.foreground(command, trial) // before runs/latest is another
			if err != nil {
				return err
			}
			if replayed != nil && len(args) == 0 {
				replayed.NameTargetFile()
			}
			if err := flags.prepare(trial.Target.String() + "-" + trial.Workload.Name()); err != nil {
				return err
			}
			trial.Dir, trial.Progress, trial.Report = flags.dir, command.ErrOrStderr(), runreport.Write
			began := time.Now()
			run, result, err := foreground.Run(command.Context(), described, trial)
			if err != nil && result.Verdict == "" {
				return trialError(err)
			}
			if foreground.Repeats() && isTraced(command, trial, result, time.Since(began)) {
				if confirms {
					announceBriefly(command, trial, result)
				} else {
					announce(command, summary.Of(run, result))
				}
				c.traceFailure(command, trial)
			}
			reports.Text(details(command), run, result)
			out := outputOf(command)
			out.summarize(c.summarizeRun(run, result))
			if result.AsClaimed == checker.AsClaimed && described.Replay == "" && !strings.HasPrefix(described.World, attachWord) {
				out.brief.Next = c.next(append([]string{"hunt", described.Target}, spec.Trial{World: described.World}.Flags()...)...)
			}
			out.document, out.report = result, filepath.Join(trial.Dir, history.ReportFile)
			replay := reports.Entry{Run: run, Result: result}
			if err != nil || !confirms || !mayBeFixed(recorded, replay) {
				return flags.ci.conclude(command, err, replay)
			}
			check, failing, err := c.checkFix(command, checked, trial, replayed, confirmFor, failuresOf(replay))
			if err = errors.Join(err, flags.ci.tell(command, append(failing, replay))); err != nil {
				return failureError{err}
			}
			if borrowed := checked.Replay != described.Replay; borrowed && check.Failure == "" && !check.Passed() {
				out.brief.Keep("shrunk run", check.String()) // An undecided check of another run leaves the replay's verdict.
				return conclude([]reports.Entry{replay})
			}
			return c.concludeFixCheck(command, check, replayed.Dir, replay, failing)
		},
	}
	flags.register(command, runDuration)
	flags.exceptions.register(command)
	flags.ci.register(command)
	command.Flags().Var(timespan.NewFlag(&confirmFor, defaultFixCheckLimit), "confirm-for", "time limit of the similar runs that follow a passing --replay, or 0 for none; a hunt of up to 1m follows them")
	printsSummary(command, "the result (the contents of result.json)")
	return command
}
