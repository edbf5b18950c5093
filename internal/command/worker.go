package command

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
)

// trialCommand is the entry point of a worker process. Its argument is the name of the command
// that the user called, because a rebuilt binary has another.
func (c Command) trialCommand() *cobra.Command {
	return &cobra.Command{
		Use:    pool.Word,
		Short:  "Run a trial as a worker process (internal)",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(command *cobra.Command, args []string) error {
			c.Name = args[0]
			return worker.ServeCommand(command.Context(), c.catalog())
		},
	}
}

// foreground builds what runs the command's single trial.
func (c Command) foreground(command *cobra.Command, trial harness.Trial) (worker.Foreground, error) {
	foreground, err := worker.NewForeground(command.Context(), c.Name, trial, command.OutOrStdout(), command.ErrOrStderr())
	if err != nil {
		return foreground, failureError{err}
	}
	return foreground, nil
}

// A crashError means that the process of a command's single trial has died. It has the exit code of a Go panic.
type crashError struct{ error }

// trialError returns the error of a command whose single trial has no result.
func trialError(err error) error {
	if errors.As(err, new(*pool.Death)) {
		return crashError{err}
	}
	return failureError{err}
}
