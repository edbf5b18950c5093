package workloads

import (
	"context"
	"errors"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// onlyDrivers is the workload whose operations are the runs of a target's drivers. The harness starts those, beside any
// workload, so this one only has no clients. It is not among All, because it needs no particular client.
type onlyDrivers struct{ drivers.Only }

func (onlyDrivers) Name() string { return driverrun.Workload }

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
