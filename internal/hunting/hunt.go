// Package hunting implements hunts, and the trials and comparisons of Go tests, for package rashomontest
// and the hunt command.
package hunting

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// The default and the limits of [Options].
const (
	DefaultSeeds = 1000
	MaxSeeds     = 100_000_000
	MaxParallel  = 1024
)

// Options control a hunt. [Check] has other defaults for some of them.
type Options struct {
	// Catalog resolves the names in the trial. [Check] uses only its Workloads and Families.
	Catalog spec.Catalog
	// Seeds is the number of seeds to run. The default is DefaultSeeds, or MaxSeeds if For is set.
	Seeds int
	// These are like the fields of rashomontest.HuntOptions.
	For, Shrink, Explain  time.Duration
	Parallel, RepeatEvery int
	KeepGoing             bool
	// Dir is where runs are saved. The default is "runs".
	Dir string
	// Progress receives a line now and then. It may be nil.
	Progress io.Writer
	// Announce, if not nil, prints the [summary.Summary.Head] of a failure before its cause is looked for, and returns it.
	Announce func(summary.Summary) string
	// Report, if not nil, is called with the directory of each saved run, as in [harness.Trial].
	// The hunt then also writes its own page in Dir, where hunt.html links to the latest.
	Report func(dir string) error
}

// complete validates the options and fills in the defaults for the world.
func (o *Options) complete(world cluster.World) error {
	switch {
	case o.Seeds < 0 || o.Seeds > MaxSeeds:
		return fmt.Errorf("hunt: invalid Seeds %d (want 1 to %d)", o.Seeds, MaxSeeds)
	case o.Parallel < 0 || o.Parallel > MaxParallel:
		return fmt.Errorf("hunt: invalid Parallel %d (want 1 to %d)", o.Parallel, MaxParallel)
	case o.RepeatEvery < 0:
		return fmt.Errorf("hunt: invalid RepeatEvery %d (want a positive number)", o.RepeatEvery)
	case o.For < 0:
		return fmt.Errorf("hunt: invalid For %v (want a positive duration)", o.For)
	case o.Explain < 0:
		return fmt.Errorf("hunt: invalid Explain %v (want a positive duration)", o.Explain)
	case o.Explain > 0 && !worker.IsVirtual(world):
		return fmt.Errorf("hunt: Explain requires the simulation, not the %s world", world.Name())
	}
	if o.For > 0 {
		o.Seeds = cmp.Or(o.Seeds, MaxSeeds)
	}
	if worker.IsVirtual(world) {
		o.Parallel = cmp.Or(o.Parallel, min(runtime.GOMAXPROCS(0), MaxParallel))
	}
	o.Seeds, o.Parallel, o.Dir = cmp.Or(o.Seeds, DefaultSeeds), cmp.Or(o.Parallel, 1), cmp.Or(o.Dir, "runs")
	o.Progress = live.To(cmp.Or(o.Progress, io.Discard))
	return nil
}

// Run hunts the trial's target, starting at trial.Seed or at a random seed. Fields that the trial sets apply to every
// seed. Without a world, the hunt uses the simulation if the target supports it. Workers are copies of the running program.
//
// If ctx ends, Run returns the results so far, marked as interrupted. An error means that the hunt
// could not start or could not save a run. Trials that fail to run are counted in Result.NotRun.
func Run(ctx context.Context, trial spec.Trial, options Options) (Result, error) {
	if worker.IsWorker() {
		return Result{}, errors.New("hunt: Run was called in a worker process; call worker.Main first in main")
	}
	fixed, base, err := mix.Resolve(ctx, trial, options.Catalog)
	if err != nil {
		return Result{}, err
	}
	if err := options.complete(base.World); err != nil {
		return Result{}, err
	}
	if reason := base.Target.WorldReason; trial.World == "" && reason != "" {
		oneline.Fprintf(options.Progress, "%s: using the %s world, because %s\n", base.Target, base.World.Name(), reason)
	}
	for _, note := range base.Target.Notes {
		oneline.Fprintf(options.Progress, "%s: %s\n", base.Target, note)
	}
	probe := base
	probe.Progress = options.Progress
	if world, err := harness.ChooseWorld(ctx, probe); err != nil {
		return Result{}, err
	} else if world.Name() != base.World.Name() {
		trial.World = world.Name()
		if fixed, base, err = mix.Resolve(ctx, trial, options.Catalog); err != nil {
			return Result{}, err
		}
	}
	binary, err := worker.Self(ctx, options.Catalog.Program, base, options.Progress)
	if err != nil {
		return Result{}, err
	}
	s := newSearch(options, binary, mix.NewConfig(options.Catalog, fixed, base, binary.Repeats))
	s.profileDir, s.workload = options.Dir, base.Workload.Name()
	if trial.World == "" {
		s.raceWorker = func(ctx context.Context) (pool.Binary, error) {
			return worker.Self(ctx, options.Catalog.Program, harness.Trial{World: process.World()}, options.Progress)
		}
	}
	return s.run(ctx)
}
