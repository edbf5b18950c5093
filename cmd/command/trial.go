package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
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
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/targets/fromfile"
	"github.com/rashomon-io/rashomon/workloads"
)

// attachWord comes before the file of a cluster that exists, in --world.
const attachWord = "attach:"

// runDuration is of the faults phase of one run.
const runDuration = harness.DefaultDuration

// worlds are what --world names, besides.
var worlds = []cluster.World{process.World(), docker.World(), kubernetes.World(), sim.World()}

// trialFlags are what run and compare have in common.
type trialFlags struct {
	ci                               ci
	of                               Command
	workload, nemesis, replay, world string
	consent                          string
	nodes, concurrency, operations   int
	rate                             float64
	interval                         time.Duration
	quiet, duration, recovery        time.Duration
	timeout                          time.Duration
	timeouts                         harness.Timeouts
	waits                            string
	comparing                        bool // several systems get one schedule and one rate
	check                            budgetFlags
	exceptions                       exceptionFlags // only for run
	seed                             uint64
	failFast                         bool
	valueSize                        byteSize
	again                            *history.Run // whose operations are replayed, too; or nil
	dir                              string
}

func (f *trialFlags) register(command *cobra.Command, duration time.Duration) {
	flags := command.Flags()
	flags.StringVar(&f.world, "world", process.World().Name(), "`name` of the environment that runs the nodes: process, docker, kubernetes, sim (simulation), or attach:FILE (an existing cluster)")
	flags.StringVar(&f.consent, "consent", "", "`name` of the attached cluster, to confirm that faults may damage it (--world attach:FILE only)")
	flags.IntVar(&f.nodes, "nodes", 5, "number of nodes")
	group(flags, clusterFlags, "world", "consent", "nodes")

	flags.StringVar(&f.workload, "workload", "register", "`name` or YAML file of the workload (see \"list workloads\")")
	flags.IntVar(&f.concurrency, "concurrency", 0, "number of clients, spread over the nodes (default: 4 per node)")
	flags.Float64Var(&f.rate, "rate", 600, "total `number` of operations per second, or -1 for no limit; if not set, it is lowered for a slow system")
	flags.IntVar(&f.operations, "operations", 0, "stop the workload after this many operations (default: no limit)")
	flags.Var(&f.valueSize, "value-size", "store each value as a self-checking payload of this size, from 32 to 1MiB (default: as an integer)")
	flags.Uint64Var(&f.seed, "seed", 0, "`number` that seeds the random operations and faults (default: random, and printed)")
	group(flags, loadFlags, "workload", "concurrency", "rate", "operations", "value-size", "seed")

	flags.StringVar(&f.nemesis, "nemesis", "partition,kill,pause", "comma-separated `faults` to inject, or none (see \"list faults\")")
	flags.StringVar(&f.replay, "replay", "", "replay the faults of the run directory or nemesis.jsonl at `path`; flags that are not given default to that run's settings")
	flags.DurationVar(&f.interval, "interval", nemesis.DefaultInterval, "mean time between faults; if not set, the schedule also waits for failovers and for the cluster to serve again")
	flags.StringVar(&f.waits, "waits", "", "`list` of the waits in an earlier run's schedule, as printed in its reproduce command")
	group(flags, faultFlags, "nemesis", "replay", "interval", "waits")

	flags.DurationVar(&f.quiet, "warmup", 2*time.Second, "how long to run the workload before the first fault")
	alias(flags, "warmup", "quiet")
	flags.DurationVar(&f.duration, "duration", duration, "how long to inject faults; if not set, a run may extend it while the schedule waits")
	flags.DurationVar(&f.recovery, "recovery", 3*time.Second, "how long to run the workload after the faults are healed")
	group(flags, phaseFlags, "warmup", "duration", "recovery")

	flags.DurationVar(&f.timeout, "timeout", 250*time.Millisecond, "timeout of each client operation; if not set, it is raised for a slow system")
	group(flags, waitFlags, "timeout")
	f.registerTimeouts(flags, timeoutFlagNames()...)

	flags.BoolVar(&f.failFast, "fail-fast", false, "stop at the first violation and save the nodes' data directories (register workload only)")
	group(flags, checkerFlags, "fail-fast")
	f.check.register(command)

	flags.StringVar(&f.dir, "dir", "", "new or empty `directory` for the results (default: runs/<name>-<time>)")
	group(flags, outputFlags, "dir")
}

var errUnserved = errors.New("choose another --workload")

// trial returns the trial of one target, and its command line for repeating it.
func (f *trialFlags) trial(command *cobra.Command, name string) (harness.Trial, error) {
	none := harness.Trial{}
	if err := f.sound(command); err != nil {
		return none, err
	}
	target, err := f.of.target(name)
	if err != nil {
		return none, err
	}
	workload, err := f.newWorkload()
	if err != nil {
		return none, err
	}
	workloadFile := ""
	if fromfile.Names(f.workload) {
		if _, claims, err := workloads.Weighed(f.workload); err == nil && claims != nil {
			target.Claim = *claims
		}
		if workloadFile, err = filepath.Abs(f.workload); err != nil {
			return none, err
		}
	}
	if err := f.exceptions.resolve([]harness.Workload{workload}); err != nil {
		return none, err
	}
	target.Claim = f.exceptions.apply(target.Claim)
	if lack, _ := harness.Serves(command.Context(), target, workload); lack != nil {
		return none, f.unserved(command.Context(), target, lack)
	}
	if err := harness.CheckValueSize(command.Context(), target, workload, int(f.valueSize)); err != nil {
		return none, fmt.Errorf("--value-size: %s: %w", target, err)
	}
	if err := harness.CanFailFast(workload); f.failFast && err != nil {
		return none, fmt.Errorf("--%w", err)
	}
	world, err := f.worldFor(target, command.Flags().Changed)
	if err != nil {
		return none, err
	}
	nodes := f.nodesOf(target, command.Flags().Changed)
	if _, standing := world.(cluster.Standing); standing && !command.Flags().Changed("nodes") {
		nodes = 0 // all of it
	}
	faults, err := f.faults(f.scheduleInterval(command))
	if err != nil {
		return none, err
	}
	trial := harness.Trial{
		Target: target, Workload: workload, WorkloadFile: workloadFile, Nemesis: faults, World: world,
		Nodes: nodes, Concurrency: f.concurrency, Operations: f.operations,
		Seed: f.seed, FailFast: f.failFast, ValueSize: int(f.valueSize),
		Options:  checker.Options{Budget: f.check.budget()},
		Progress: command.ErrOrStderr(), Command: f.repeat(command, "run", name), Report: reports.Write,
	}
	err = f.setTiming(command, &trial)
	return trial, err
}

// unserved says which workloads the target serves. If it is none, or a file that says which, what it
// lacks is for who writes the client.
func (f *trialFlags) unserved(ctx context.Context, target harness.Target, lack error) error {
	var served []string
	for _, workload := range f.of.workloads() {
		if lack, known := harness.Serves(ctx, target, workload); lack == nil && known {
			served = append(served, workload.Name())
		}
	}
	if target.File == "" && served != nil {
		lack = fmt.Errorf("%s does not support the %s workload (supported: %s)", target, f.workload, strings.Join(served, ", "))
	}
	if f.workload == (workloads.Bank{}).Name() && slices.Contains(served, "txn-bank") {
		return fmt.Errorf("%w; for transfers in transactions use --workload txn-bank, or %w", lack, errUnserved)
	}
	return fmt.Errorf("%w; %w or target (see \"%s list\")", lack, errUnserved, f.of.Name)
}

// newWorkload returns the workload for one trial.
func (f *trialFlags) newWorkload() (harness.Workload, error) {
	workload, err := f.of.workload(f.workload)
	if err == nil && f.again != nil {
		workload = harness.Again(workload, f.again)
	}
	return workload, err
}

// takeOver sets the flags that are not given to what the replayed run was, and returns its
// target, as far as a trial.json tells it.
func (f *trialFlags) takeOver(command *cobra.Command) (target string, err error) {
	if f.replay == "" {
		return "", nil
	}
	if info, err := os.Stat(f.replay); err == nil && info.IsDir() {
		f.replay = filepath.Join(history.PlanOf(f.replay), history.NemesisFile)
	}
	path, err := filepath.EvalSymlinks(f.replay)
	if err != nil {
		return "", fmt.Errorf("--replay needs a run directory or its %s: %w", history.NemesisFile, err)
	}
	f.replay = path // runs/latest will be another
	was, err := history.ReadManifest(filepath.Dir(f.replay))
	if errors.Is(err, fs.ErrNotExist) {
		return "", f.adoptPhases(command) // the faults alone
	}
	if err == nil && was.Replayed {
		f.again, err = history.ReadRun(filepath.Dir(f.replay))
	}
	values := map[string]any{
		"workload": cmp.Or(was.WorkloadFile, was.Workload), "world": was.World, "nodes": len(was.Nodes), "concurrency": was.Concurrency,
		"rate": cmp.Or(was.RatePerSecond, -1), "operations": was.Operations, "seed": was.Seed, "value-size": was.ValueSize,
		"warmup": was.Quiet, "duration": was.Faults, "recovery": was.Recovery, "timeout": was.Timeout,
	}
	if command.Flags().Lookup("allow") != nil && !f.exceptions.given() {
		f.exceptions = exceptionFlags{was.Claim.Allow, was.Claim.Forbid}
	}
	maps.Copy(values, timeoutValues(was.Timeouts))
	if err == nil {
		err = setUnchanged(command.Flags(), values)
	}
	if err != nil {
		return "", fmt.Errorf("--replay: %w", err)
	}
	return was.Asked(), nil
}

func (f *trialFlags) faults(interval time.Duration) (harness.Nemesis, error) {
	if f.replay == "" {
		return nemesis.Parse(f.nemesis, interval, f.of.Families...)
	}
	events, err := f.replayedEvents()
	if err != nil {
		return nil, err
	}
	return nemesis.Replay(events, f.of.Families...)
}

func (f *trialFlags) replayedEvents() ([]history.Event, error) {
	file, err := os.Open(f.replay)
	if err != nil {
		return nil, fmt.Errorf("--replay: %w", err)
	}
	defer file.Close()
	events, err := history.ReadEvents(file)
	if err != nil {
		return nil, fmt.Errorf("--replay %w", history.InFile(f.replay, err))
	}
	return events, nil
}

// worldFor is the one that was asked for, else the target's own.
func (f *trialFlags) worldFor(target harness.Target, given func(flag string) bool) (cluster.World, error) {
	file, attaches := strings.CutPrefix(f.world, attachWord)
	switch {
	case attaches:
		existing, err := attach.Read(file)
		if err != nil {
			return nil, fmt.Errorf("--world: %w", err)
		}
		existing.Consent = f.consent
		if err := existing.Validate(); err != nil {
			return nil, fmt.Errorf("--world, --consent: %w", err)
		}
		return attach.World(existing), nil
	case f.consent != "":
		return nil, errors.New("--consent requires --world attach:FILE")
	case target.World != nil && (!given("world") || f.world == target.World.Name()):
		return target.World, nil
	}
	program, unknown := programOf(target)
	if (program.Container.Only || len(target.Services.Names) > 0) && !given("world") {
		return docker.World(), nil
	}
	name, programs := f.world, target.File != "" || unknown == nil && program.Run == nil
	if programs && !given("world") {
		name = process.World().Name() // also for hunts, which else are in virtual time
	}
	world, err := worldByName(name)
	if err == nil && target.File != "" {
		err = fromfile.Fits(target.File, name)
	}
	if err == nil && program.Container.Only && !cluster.Contained(world.Name()) {
		return nil, fmt.Errorf("--world %s: %s runs only in containers; use --world docker, or omit the flag", f.world, target)
	}
	if _, virtual := world.(cluster.Virtual); virtual && programs {
		return nil, fmt.Errorf("--world %s: %s runs as separate programs, and the simulation can only run Go functions; use --world process or docker", f.world, target)
	}
	return world, err
}

// nodesOf is how many nodes were asked for, else as many as the target names.
func (f *trialFlags) nodesOf(target harness.Target, given func(flag string) bool) int {
	if named := len(target.Services.Names); named > 0 && !given("nodes") {
		return named
	}
	if target.Defaults.Nodes > 0 && !given("nodes") {
		return target.Defaults.Nodes
	}
	return f.nodes
}

// programOf returns how a node of the target is run, as far as that can be told without a cluster.
func programOf(target harness.Target) (cluster.Program, error) {
	const node, address = "n1", "127.0.0.1:1" // which templates take apart
	at := cluster.Place{
		World: docker.World().Name(), Node: node, Listen: address, Peers: map[cluster.Node]string{node: address},
		Ports: map[string]cluster.Port{}, Public: map[cluster.Node]map[string]string{node: {}},
	}
	for _, port := range target.Ports {
		at.Ports[port], at.Public[node][port] = cluster.Port{Listen: address, Public: address}, address
	}
	return cluster.Spec{Program: target.Program}.ProgramAt(at)
}

func worldByName(name string) (cluster.World, error) {
	var names []string
	for _, world := range worlds {
		if world.Name() == name {
			return world, nil
		}
		names = append(names, world.Name())
	}
	return nil, fmt.Errorf("unknown world %q (available: %s, attach:FILE)", name, strings.Join(names, ", "))
}

// repeat is the command that repeats the run, with the seed spelled out.
func (f *trialFlags) repeat(command *cobra.Command, verb string, names ...string) string {
	words := append([]string{f.of.Name, verb}, f.words(command, verb, names...)...)
	return shell(append(words, "--seed", fmt.Sprint(f.seed)))
}

// words are the arguments, but for the seed, with which the verb does what this command does.
func (f *trialFlags) words(command *cobra.Command, verb string, names ...string) []string {
	return f.wordsWith(command, verb, nil, names)
}

// wordsWith is like words, with the chosen values in place of those of the flags of the same names.
func (f *trialFlags) wordsWith(command *cobra.Command, verb string, chosen map[string]string, names []string) []string {
	words := slices.Clone(names)
	usual := f.of.runCommand().Flags()
	for _, name := range append([]string{"workload", "nemesis", "replay", "interval", "waits", "world", "nodes", "concurrency", "rate",
		"operations", "warmup", "duration", "recovery", "timeout", "value-size", "check-time", "check-memory"}, timeoutFlagNames()...) {
		flag := command.Flags().Lookup(name)
		if value, ok := chosen[name]; ok {
			words = append(words, "--"+name, value)
		} else if flag.Changed || verb != command.Name() && flag.DefValue != usual.Lookup(name).DefValue && flag.DefValue != drawn {
			words = append(words, "--"+name, flag.Value.String())
		}
	}
	if f.failFast {
		words = append(words, "--fail-fast")
	}
	return append(words, f.exceptions.words()...)
}

// shell is a command line that a POSIX shell splits into these words again.
func shell(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		plain := strings.Trim(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-+=:,./@%") == ""
		if !plain || word == "" {
			word = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		quoted[i] = word
	}
	return strings.Join(quoted, " ")
}

// drawSeed draws the seed if none is given.
func (f *trialFlags) drawSeed() { f.seed = cmp.Or(f.seed, randomSeed()) }

// randomSeed is short enough to be typed.
func randomSeed() uint64 { return 1 + rand.Uint64N(999_999) }

// prepare draws the seed and makes the directory, which reports and runs share.
func (f *trialFlags) prepare(name string) error {
	f.drawSeed()
	if f.dir != "" {
		return f.makeDir()
	}
	dir, err := history.CreateRunDir("runs", name, time.Now())
	if err != nil {
		return failureError{err}
	}
	f.dir = dir
	return nil
}

// makeDir makes the run directory that the user has named.
func (f *trialFlags) makeDir() error {
	entries, err := os.ReadDir(f.dir)
	if err == nil && len(entries) > 0 {
		return fmt.Errorf("--dir %s is not empty; choose a new or empty directory", f.dir)
	}
	if err := os.MkdirAll(f.dir, 0o777); err != nil {
		return failureError{fmt.Errorf("cannot create --dir: %w", err)}
	}
	return nil
}

func (c Command) oneTarget() string {
	return "one target, such as " + c.example(`TARGET (see "NAME list targets")`)
}

// asked is the one trial that a command line asks for, and its target as it is named there.
func (f *trialFlags) asked(command *cobra.Command, args []string) (name string, trial harness.Trial, err error) {
	if name, err = f.takeOver(command); err != nil {
		return "", trial, err
	}
	switch {
	case len(args) > 0:
		name = args[0]
	case name == "":
		return "", trial, operandError(command, f.of.oneTarget())
	}
	if err := f.adoptDefaults(command, name); err != nil {
		return "", trial, err
	}
	trial, err = f.trial(command, name)
	return name, trial, err
}

func (c Command) runCommand() *cobra.Command {
	flags := trialFlags{of: c}
	command := &cobra.Command{
		Use:   "run [TARGET[:OPTIONS]]",
		Short: "Run one trial against a target and check the history",
		Long: `Starts a cluster, runs a workload while injecting faults, heals the cluster and
checks the history. The history, node logs and an HTML report are saved in a new
run directory, and runs/latest links to it.

TARGET is the name of a target or the path of a YAML target file. OPTIONS is a
comma-separated list of key=value pairs.`,
		Example: c.example(`  NAME run TARGET
  NAME run CHOICE --nemesis pause:leader --seed 7
  NAME run ./mystore.yaml
  NAME run TARGET --workload set --duration 1m
  NAME run --replay runs/latest`),
		Args:              operands(0, 1, c.oneTarget()),
		ValidArgsFunction: c.completeOneTarget,
		RunE: func(command *cobra.Command, args []string) error {
			name, trial, err := flags.asked(command, args)
			if err != nil {
				return err
			}
			if flags.dir != "" { // what cannot be is told before anything is built
				if err := flags.makeDir(); err != nil {
					return err
				}
			}
			flags.drawSeed()
			repeatably(command, trial.World, "--seed", fmt.Sprint(flags.seed)) // before runs/latest is another
			if err := flags.prepare(trial.Target.String() + "-" + flags.workload); err != nil {
				return err
			}
			trial.Seed, trial.Dir = flags.seed, flags.dir
			flags.setCommand(command, name, &trial)
			run, result, err := harness.Run(command.Context(), trial)
			if err != nil && result.Verdict == "" {
				return failureError{err}
			}
			reports.Text(command.OutOrStdout(), run, result)
			out := outputOf(command)
			out.document, out.report = result, filepath.Join(trial.Dir, history.ReportFile)
			return flags.ci.conclude(command, err, reports.Entry{Run: run, Result: result})
		},
	}
	flags.register(command, runDuration)
	flags.exceptions.register(command)
	flags.ci.register(command)
	printsVerdict(command, "the result (the contents of result.json)")
	return command
}
