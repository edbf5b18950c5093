// Package command implements the command line of rashomon and of programs with custom
// targets, workloads or faults. Use it through package rashomon.
package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/attach"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/kubernetes"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/targets/fromfile"
	"github.com/rashomon-io/rashomon/workloads"
)

// Exit codes, as --help tells them.
const (
	exitAsClaimed = 0
	exitViolation = 1
	exitUndecided = 2 // unknown, vacuous or interrupted: not a pass
	exitUsage     = 254
	exitCrash     = 255
)

// A Command is a rashomon.Command, which documents it.
type Command struct {
	Name      string
	Targets   []harness.System
	Workloads func() []harness.Workload
	Families  []nemesis.Family
	Commands  []*cobra.Command
}

// Main runs the command line and exits.
func (c Command) Main() {
	docker.Main()
	kubernetes.Main()
	attach.Main()
	harness.NodeMain(c.Targets)
	os.Exit(c.run(os.Args[1:], os.Stdout, os.Stderr))
}

// run is the whole command; it returns the exit code.
func (c Command) run(args []string, stdout, stderr io.Writer) (code int) {
	c.Name = cmp.Or(c.Name, called(os.Args[0]))
	result := output{unescaped: stderr}
	if !overlay.Repeats() { // or else a seed would have another history in a terminal
		stderr = live.Terminal(stderr)
	}
	say := func(err error) {
		text := oneline.Error(err)
		if errors.As(err, new(*gobuild.Error)) { // The compiler's messages keep their lines.
			text = oneline.Lines(err.Error())
		}
		fmt.Fprintf(stderr, "%s: %s\n", c.Name, text)
	}
	defer func() {
		if problem := recover(); problem != nil {
			say(fmt.Errorf("internal error: %v", problem))
			code = exitCrash
		}
	}()
	ctx, stop := untilSignal(signalPatience, func() {
		say(fmt.Errorf("interrupted, and still not finished after %v", signalPatience))
		os.Exit(exitCrash)
	})
	defer stop()

	if err := c.validate(); err != nil {
		say(err)
		return exitCrash
	}
	root := c.rootCommand()
	root.SetArgs(shortenHelp(root, args))
	root.SetOut(stdout)
	root.SetErr(stderr)
	executed, err := root.ExecuteContextC(context.WithValue(ctx, outputKey{}, &result))
	code, failure := exitCode(ctx, err)
	if failure != nil {
		failure = commandError(root.Name(), failure)
		if !result.verdict || code != exitUndecided { // or else the verdict says it
			say(failure)
		}
		result.json = result.json || wantsJSON(executed, args)
	}
	if err := result.finish(stdout, stderr, code, failure); err != nil {
		say(err)
		return cmp.Or(code, exitCrash)
	}
	return code
}

// exitCode returns the exit code of a command that returned err, and the error to print, if any.
func exitCode(ctx context.Context, err error) (int, error) {
	switch {
	case err == nil:
		return exitAsClaimed, nil
	case errors.Is(err, ErrNotAsClaimed):
		return exitViolation, nil
	case errors.Is(err, ErrUndecided):
		return exitUndecided, nil
	case ctx.Err() != nil, errors.As(err, new(crashError)):
		return exitUndecided, err
	case errors.As(err, new(failureError)) && !errors.As(err, new(*gobuild.Error)):
		return exitCrash, err
	}
	return exitUsage, err
}

// called is the name with which the command can be called again. An absolute one is often that
// of go run, which is gone soon.
func called(name string) string {
	if filepath.IsAbs(name) {
		return filepath.Base(name)
	}
	return name
}

// validate refuses names that a command line cannot tell apart.
func (c Command) validate() error {
	seen := map[string]bool{}
	for _, system := range c.Targets {
		switch {
		case system.Name == "" || strings.ContainsAny(system.Name, ": \t\n"):
			return fmt.Errorf("invalid target name %q: must be one word without a colon", system.Name)
		case seen[system.Name]:
			return fmt.Errorf("two targets are named %q", system.Name)
		case system.Target == nil:
			return fmt.Errorf("target %s has no Target function; set harness.System.Target", system.Name)
		}
		seen[system.Name] = true
	}
	clear(seen)
	for _, workload := range c.workloads() {
		if seen[workload.Name()] {
			return fmt.Errorf("two workloads are named %q", workload.Name())
		}
		seen[workload.Name()] = true
	}
	_, err := nemesis.Parse("none", nemesis.DefaultInterval, c.Families...)
	return err
}

// operands demands so many of them, or else says what is wanted.
func operands(least, most int, want string) cobra.PositionalArgs {
	return func(command *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most {
			return operandError(command, want)
		}
		return nil
	}
}

// operandError is the error for the wrong number of operands. Want completes "run takes".
func operandError(command *cobra.Command, want string) error {
	return fmt.Errorf("%s takes %s", command.Name(), want)
}

// noOperands rejects any operand.
var noOperands = operands(0, 0, "no arguments")

// These end the program as a violation does, and as what is unknown does. What it is must
// have been told.
var (
	ErrNotAsClaimed = errors.New(string(checker.NotAsClaimed))
	ErrUndecided    = errors.New(string(checker.Undecided))
)

// conclude returns nil if all runs are as claimed, else the worst.
func conclude(runs []reports.Entry) error {
	switch {
	case len(runsThatAre(checker.NotAsClaimed, runs)) > 0:
		return ErrNotAsClaimed
	case len(runsThatAre(checker.Undecided, runs)) > 0:
		return ErrUndecided
	}
	return nil
}

// failureError is a trial or check that could not be carried out, as opposed to
// a command line that could not be understood.
type failureError struct{ error }

func (f failureError) Unwrap() error { return f.error }

func (c Command) rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   c.Name,
		Short: "Test distributed systems for consistency under fault injection",
		Long: `Rashomon tests distributed systems. It runs concurrent clients against a cluster
while injecting faults such as network partitions, crashes and pauses. Then it
checks the recorded history for linearizability, or for the weaker guarantees that
the system claims, and explains each violation.

The system under test is called the target. A trial is one run of a target with a
workload, a set of faults (the nemesis) and a random seed.

Exit codes:
  0    PASS: no violations, or only those that the target's claim allows
  1    FAIL: the target violated its claim
  2    INCONCLUSIVE: the check did not finish, the run tested too little, or it
       was interrupted before it showed a violation
  254  invalid command line
  255  the command could not run, for example because the cluster did not start`,
		Example: c.example(`  NAME run TARGET --nemesis kill:all --seed 7
  NAME run CHOICE
  NAME compare
  NAME check runs/latest
  NAME list`),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetFlagErrorFunc(func(command *cobra.Command, err error) error {
		return fmt.Errorf("%w (see %s --help)", flagError(err), command.CommandPath())
	})
	groupFlagsInHelp(root)
	setup := []*cobra.Command{c.checkTargetCommand(), c.listCommand(), c.doctorCommand(), c.imagesCommand()}
	setup = append(setup, c.unlessOwn(c.initCommand())...)
	addGroup(root, "test", "Run tests", c.runCommand(), c.huntCommand(), c.compareCommand(), c.campaignCommand(), c.testCommand())
	results := slices.Concat([]*cobra.Command{c.checkCommand(), c.shrinkCommand()}, c.unlessOwn(c.explainCommand(), c.debugCommand()))
	addGroup(root, "results", "Examine results", append(results, c.runsCommand(), c.serveCommand(), c.exportCommand())...)
	addGroup(root, "setup", "Set up", setup...)
	root.SetCompletionCommandGroupID("setup")
	root.AddCommand(c.versionCommand(), c.trialCommand())
	c.addCompletions(root)
	root.AddCommand(c.Commands...)
	return root
}

// unlessOwn leaves out the built-in commands whose names a program had for its own before they existed.
func (c Command) unlessOwn(builtIn ...*cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(builtIn, func(b *cobra.Command) bool {
		return slices.ContainsFunc(c.Commands, func(own *cobra.Command) bool { return own.Name() == b.Name() || own.HasAlias(b.Name()) })
	})
}

// example is a text of examples in the command's own words: NAME is its name, TARGET
// its first system, and CHOICE one with an option, if one has any.
func (c Command) example(text string) string {
	target := "TARGET"
	if len(c.Targets) > 0 {
		target = c.Targets[0].Name
	}
	choice := target
	if system := xslices.Find(c.Targets, func(s harness.System) bool { return len(s.Options) > 0 }); system.Options != nil {
		choice = system.Name + ":" + system.Options[0]
	}
	return strings.NewReplacer("NAME", c.Name, "TARGET", target, "CHOICE", choice).Replace(text)
}

// target returns the one that a command line names: a system, or the file that describes one.
func (c Command) target(name string) (harness.Target, error) {
	if fromfile.Names(name) {
		return fromfile.Target(name)
	}
	target, err := harness.ParseTarget(c.Targets, name)
	base, options, _ := strings.Cut(name, ":")
	if err == nil || slices.ContainsFunc(c.Targets, func(system harness.System) bool { return system.Name == base }) {
		return target, err
	}
	if _, missing := os.Stat(base + ".yaml"); missing != nil {
		return target, err
	}
	return target, fmt.Errorf("%w; to use the target file, write %s", err, strings.TrimSuffix(base+".yaml:"+options, ":"))
}

// workloads are the built-in ones and the command's own, made anew.
func (c Command) workloads() []harness.Workload {
	if c.Workloads == nil {
		return workloads.All()
	}
	return append(workloads.All(), c.Workloads()...)
}
