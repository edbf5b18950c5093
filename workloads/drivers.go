package workloads

import (
	"context"
	"errors"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// onlyDrivers is the workload whose operations are the runs of a target's drivers. The harness starts those, beside any
// workload, so this one only has no clients. It is not among All, because it needs no particular client.
// Under the name "none", the trial has no drivers either.
type onlyDrivers struct {
	drivers.Only
	name string
}

func (d onlyDrivers) Name() string { return d.name }

func (d onlyDrivers) Generators(workers []harness.Worker) []harness.Generator {
	return harness.PerWorker(d.Final)(workers)
}

func (onlyDrivers) Final(harness.Worker) harness.Generator { return harness.Each(nil) }

func (onlyDrivers) Bind(harness.Client) (harness.Invoke, error) {
	return func(context.Context, history.Operation) (history.Value, error) {
		return history.Value{}, harness.Definite(errors.ErrUnsupported)
	}, nil
}

func (onlyDrivers) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	return checker.Check(ctx, run, checker.Model{}, options)
}
