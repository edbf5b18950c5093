package command

import (
	"context"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/overlay"
	"github.com/rashomon-io/rashomon/harness/pool"
)

// apart is the binary that carries out trials in processes of their own: this program, built
// so that they repeat if it can be.
func apart(command *cobra.Command, world cluster.World) (pool.Binary, error) {
	words := []string{pool.Word, command.Root().Name()}
	if path := repeating(command, world); path != "" {
		// testcontainers lists all processes of the machine as it is initialised, though no trial
		// in virtual time has containers. Where there are none, that costs nothing.
		return pool.Binary{Path: path, Arguments: words, Env: append([]string{"HOST_PROC=/dev/null"}, overlay.Environment...), Repeats: true}, nil
	}
	path, err := os.Executable()
	if err != nil {
		return pool.Binary{}, fmt.Errorf("cannot find this program's executable to start worker processes: %w", err)
	}
	binary := pool.Binary{Path: path, Arguments: words}
	if _, virtual := world.(cluster.Virtual); virtual {
		binary.Env = []string{"GOMAXPROCS=1"} // goroutines of one trial gain little by more, and trials run side by side
	}
	return binary, nil
}

// trialCommand is what package pool calls, and nobody else, with the name of the command that
// the user has called: this program may have been built for the purpose, and have another.
func (c Command) trialCommand() *cobra.Command {
	return &cobra.Command{
		Use:    pool.Word,
		Short:  "Run a trial as a worker process (internal)",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(command *cobra.Command, args []string) error {
			c.Name = args[0]
			return pool.Serve(command.Context(), os.Stdin, os.Stdout, c.try)
		},
	}
}

// try carries out the trial that the command run would with these arguments, without a
// report.
func (c Command) try(ctx context.Context, args []string, dir string) (result checker.Result, err error) {
	err = c.parse(ctx, args, func(command *cobra.Command, flags *trialFlags, name string, trial harness.Trial) error {
		trial.Dir, trial.Seed = dir, flags.seed
		flags.setCommand(command, name, &trial)
		trial.Report, trial.Progress = nil, nil
		_, result, err = harness.Run(command.Context(), trial)
		return err
	})
	return result, err
}

// parse has then do something with the trial that the command run would carry out with these
// arguments.
func (c Command) parse(ctx context.Context, args []string, then func(command *cobra.Command, flags *trialFlags, name string, trial harness.Trial) error) error {
	flags := trialFlags{of: c}
	run := &cobra.Command{Use: "run", SilenceUsage: true, SilenceErrors: true}
	run.RunE = func(command *cobra.Command, args []string) error {
		name, trial, err := flags.asked(command, args)
		if err != nil {
			return err
		}
		return then(command, &flags, name, trial)
	}
	flags.register(run, runDuration)
	run.SetArgs(args)
	return run.ExecuteContext(ctx)
}
