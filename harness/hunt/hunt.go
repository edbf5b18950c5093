// Package hunt runs many trials of one target with consecutive seeds, to find rare bugs.
//
// Each seed chooses at random whatever the trial leaves unset: the workload, the faults and their
// pace, the request rate, the cluster size and the target's settings. Each trial runs in a worker
// process of its own. In the simulation, workers are built with a patched Go runtime, so that a seed
// always produces the same history.
//
// [Check] hunts from go test. [Run] hunts from a program, as the hunt command does.
package hunt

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
	"github.com/rashomon-io/rashomon/harness/internal/mix"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/feature/programs"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
	"github.com/rashomon-io/rashomon/internal/trial/summary"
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
	// For, if positive, is the time after which no more trials start.
	For time.Duration
	// Parallel is the number of concurrent trials. The default is one per CPU in the simulation,
	// and otherwise 1.
	Parallel int
	// KeepGoing continues the hunt after the first violation that the claim does not allow. Most later seeds
	// then avoid the kinds of events that preceded it.
	KeepGoing bool
	// RepeatEvery is the number of simulated seeds of which one runs twice, to check that the
	// system is deterministic. The default is 100.
	RepeatEvery int
	// Shrink, if positive, is the time to spend shrinking each unexpected finding.
	Shrink time.Duration
	// Explain, if positive, is the time to spend searching for the cause of each unexpected finding, as the
	// explain command does. It requires the simulation.
	Explain time.Duration
	// Dir is where runs are saved. The default is "runs".
	Dir string
	// Progress receives a line now and then. It may be nil.
	Progress io.Writer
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

// Run hunts the trial's target, starting at trial.Seed or at a random seed. Fields that the trial
// sets apply to every seed. Without a world, the hunt uses the simulation if the target supports it. If such a
// hunt of a Go package passes with 20 seeds or more, one trial with the race detector follows, whose nodes are real processes.
//
// Workers are copies of the running program, so main must call [Main] first. A program that uses
// rashomon.Command.Main need not.
//
// If ctx ends, Run returns the results so far, marked as interrupted. An error means that the hunt
// could not start or could not save a run. Trials that fail to run are counted in Result.NotRun.
func Run(ctx context.Context, trial spec.Trial, options Options) (Result, error) {
	if worker.IsWorker() {
		return Result{}, errors.New("hunt: Run was called in a worker process; call hunt.Main first in main")
	}
	fixed, base, err := Resolve(ctx, trial, options.Catalog)
	if err != nil {
		return Result{}, err
	}
	if err := options.complete(base.World); err != nil {
		return Result{}, err
	}
	if _, reason, _ := programs.World(base.Target, "", true); trial.World == "" && reason != "" {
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
		if fixed, base, err = Resolve(ctx, trial, options.Catalog); err != nil {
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
	result, err := s.run(ctx)
	*summary.Held(&result) = result.summarize()
	return result, err
}

// Resolve checks a trial as [Run] does before it starts. It returns the settings that all seeds
// share, including the world, and an example of a trial with them.
func Resolve(ctx context.Context, trial spec.Trial, catalog spec.Catalog) (fixed spec.Trial, example harness.Trial, err error) {
	return mix.Resolve(ctx, trial, catalog)
}

// Main runs one trial and exits if [Run] started this process as a worker. Otherwise it returns at
// once. The catalog must be the one that is passed to Run.
func Main(catalog spec.Catalog) { worker.Main(catalog.Resolve) }
