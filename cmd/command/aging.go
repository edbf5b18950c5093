package command

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
)

// ageDisks prepares a trial that runs in this process. If the trial has an age, a worker ages its cluster first.
func (c Command) ageDisks(command *cobra.Command, described spec.Trial, trial *harness.Trial) (remove func(), err error) {
	if trial.Age == 0 {
		return func() {}, nil
	}
	if err := worker.CanAge(*trial); err != nil {
		return nil, fmt.Errorf("--age: %w", err)
	}
	binary, err := worker.Self(command.Context(), c.Name, *trial, command.ErrOrStderr())
	if err != nil {
		return nil, err
	}
	workers, err := worker.NewPool(command.Context(), binary, 1, worker.Limit(*trial))
	if err != nil {
		return nil, err
	}
	remove = func() { _ = workers.Close() } // a later run removes what is left
	defer live.To(command.ErrOrStderr()).Time(fmt.Sprintf("%s: aging a cluster by %d writes", trial.Target, trial.Age), "%.0f s so far …")()
	if caller.ArgsOf(trial).Aging, err = workers.Prepare(described); err != nil {
		remove()
		return nil, err
	}
	caller.ArgsOf(trial).AgedBy = worker.AgingWorkload(command.Context(), *trial)
	return remove, nil
}
