// Package worker runs a [spec.Trial] in a process of its own. It builds the worker binaries for a
// [pool.Pool], and implements both ends of the exchange.
package worker

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worker/testlog"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/workloads"
)

// Slack is the real time that a worker may take beyond the trial's phases and its check.
const Slack = 5 * time.Minute

// A Resolver turns a description into a trial, like [spec.Catalog.Resolve].
type Resolver func(context.Context, spec.Trial) (harness.Trial, error)

// A Runner runs the trials that a worker is sent.
type Runner struct {
	Resolve Resolver
	// Args are those of every trial. An order adds its own.
	Args caller.Args
	// SetsDeletes means that the user's own trial asks for deletes, so the client is known to have them.
	SetsDeletes bool
}

// ServeCommand runs the one trial or examination that a pool sends on standard input. The process should then exit.
func ServeCommand(ctx context.Context, catalog spec.Catalog) error {
	_, err := serve(ctx, func(ctx context.Context, described order, dir string) (checker.Result, error) {
		if described.Examine {
			return checker.Result{}, serveExamination(ctx, catalog, described.Trial, dir)
		}
		return Runner{Resolve: catalog.Resolve}.run(ctx, described, dir)
	})
	return err
}

// ServeTest runs the one trial that a pool sends to a test binary. It ends the test instead of returning.
func ServeTest(t testing.TB, runner Runner) {
	end := testlog.Begin(t)
	passed, err := serve(t.Context(), runner.run)
	if err != nil {
		t.Fatal(err)
	}
	end(passed)
}

// serve reports whether the trial has passed, or none was sent.
func serve(ctx context.Context, run func(context.Context, order, string) (checker.Result, error)) (passed bool, err error) {
	passed = true
	err = pool.Receive(ctx, os.Stdin, os.Stdout, func(ctx context.Context, sent pool.Order) (checker.Result, error) {
		passed = false
		var described order
		if err := json.Unmarshal(sent.Trial, &described); err != nil {
			return checker.Result{}, fmt.Errorf("decode the trial: %w", err)
		}
		result, err := run(ctx, described, sent.Dir)
		passed = err == nil && result.AsClaimed == checker.AsClaimed
		return result, err
	})
	return passed, err
}

// run runs the trial of an order in this process.
func (r Runner) run(ctx context.Context, described order, dir string) (checker.Result, error) {
	args := r.Args
	trial, err := r.resolveOrder(ctx, described, &args)
	if err == nil && described.Aging.Ages {
		trial, err = agingTrial(ctx, trial)
	}
	if err != nil {
		return checker.Result{}, err
	}
	trial.Dir, trial.Report = dir, nil
	if described.Foreground {
		trial.Progress = os.Stderr
	}
	args.Pack = ChecksPacked(trial.Workload)
	args.Temporary = !described.Foreground
	args.Secrets = secrets.Announcing(os.Stdout)
	args.Aging = described.Aging
	args.Inspection = inspect.NewSession(described.Inspection)
	args.MayLackDeletes = !r.SetsDeletes && mayLackDeletes(ctx, trial)
	if trial.Age > 0 {
		args.AgedBy = AgingWorkload(ctx, trial)
	}
	args.Origin = caller.Of(&trial).Origin
	*caller.Of(&trial) = args
	_, result, err := harness.Run(ctx, trial)
	if failed := args.Inspection.Save(dir); failed != nil {
		return result, errors.Join(err, failed)
	}
	return result, err
}

// mayLackDeletes reports whether the trial asks for deletes, and only a running node can show if its client has them.
func mayLackDeletes(ctx context.Context, trial harness.Trial) bool {
	if trial.Deletes <= 0 {
		return false
	}
	_, known := catalog.CanDelete(ctx, trial.Target, trial.Workload)
	return !known
}

// ChecksPacked reports whether the workload can check a packed history. A custom workload may read
// History.Operations, even if it embeds a built-in one.
func ChecksPacked(workload harness.Workload) bool {
	_, builtIn := workload.(workloads.Register)
	return builtIn
}

// IsWorker reports whether this process was started as the binary that [Self] returns.
func IsWorker() bool { return len(os.Args) == 3 && os.Args[1] == pool.Word }

// Main serves one trial and exits if this process is a worker. Otherwise it returns at once.
func Main(resolve Resolver) {
	if !IsWorker() {
		return
	}
	if _, err := serve(context.Background(), Runner{Resolve: resolve}.run); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Limit returns how long a worker may take for the trial, in real time and including the check.
func Limit(trial harness.Trial) time.Duration {
	beyondPhases := 2*cmp.Or(trial.Options.Budget.Time, checker.DefaultBudget.Time) + Slack
	if IsVirtual(cmp.Or(trial.World, trial.Target.World)) { // waiting takes no real time there
		return trial.Quiet + cmp.Or(trial.Duration, harness.DefaultDuration) + trial.Recovery + beyondPhases
	}
	return trial.Longest() + beyondPhases
}

// IsVirtual reports whether the world runs in virtual time.
func IsVirtual(world cluster.World) bool {
	_, virtual := world.(worlds.Virtual)
	return virtual
}
