package command

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
	"github.com/rashomon-io/rashomon/internal/world/aging"
)

// withAgedDisks returns the context in which to run a trial in this process. If the trial has an age, a worker ages
// its cluster first.
func (c Command) withAgedDisks(command *cobra.Command, described spec.Trial, trial harness.Trial) (ctx context.Context, remove func(), err error) {
	if ctx = command.Context(); trial.Age == 0 {
		return ctx, func() {}, nil
	}
	if err := worker.CanAge(trial); err != nil {
		return nil, nil, fmt.Errorf("--age: %w", err)
	}
	binary, err := worker.Self(ctx, c.Name, trial, command.ErrOrStderr())
	if err != nil {
		return nil, nil, err
	}
	workers, err := worker.NewPool(ctx, binary, 1, worker.Limit(trial))
	if err != nil {
		return nil, nil, err
	}
	remove = func() { _ = workers.Close() } // a later run removes what is left
	defer live.To(command.ErrOrStderr()).Time(fmt.Sprintf("%s: aging a cluster by %d writes", trial.Target, trial.Age), "%.0f s so far …")()
	plan, err := workers.Prepare(described)
	if err != nil {
		remove()
		return nil, nil, err
	}
	return aging.With(ctx, plan), remove, nil
}
