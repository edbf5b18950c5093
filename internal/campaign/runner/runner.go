// Package runner runs campaigns and merges the results of their shards. It is the library behind
// the campaign command. Package campaign has the database and the order of the trials.
//
// Each trial runs in a process of its own, which is the calling program started again. A program
// that is not built on package command must therefore call [Main] first.
package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// Main runs one trial and exits if [Runner.Run] started this process as a worker. Otherwise it
// returns at once. The catalog must be the one that is passed to [New]. In a test, call it from
// TestMain. A program that calls hunt.Main with that catalog need not call both.
func Main(catalog spec.Catalog) { worker.Main(catalog.Resolve) }

// A Runner is a validated campaign that is ready to run.
type Runner struct {
	options Options
	catalog spec.Catalog
	cells   []*cell
	remote  *remoteShard // nil without a bucket
}

// A cell is a combination that can be run.
type cell struct {
	key     campaign.Cell
	number  int        // from 1, for the names of run directories
	trial   spec.Trial // without a seed
	weight  float64
	example harness.Trial // one of its trials
	workers workerKind
}

// New validates the options and resolves every cell against the catalog. It reports impossible
// cells, such as a workload that a target does not support, to Options.Progress and skips them.
// It is an error if none is left. New writes no files.
func New(ctx context.Context, catalog spec.Catalog, options Options) (*Runner, error) {
	options = options.withDefaults()
	if err := options.validate(); err != nil {
		return nil, err
	}
	r := &Runner{options: options, catalog: catalog}
	var first error
	reported := map[string]bool{}
	for _, c := range options.combinations() {
		err := c.resolve(ctx, catalog, options.Hunt)
		if errors.Is(err, spec.ErrUnsupportedWorkload) && len(options.Workloads) == 0 && !options.Hunt {
			c.trial.Workload = "" // the target's own
			if err = c.resolve(ctx, catalog, false); err == nil {
				c.key.Workload = c.example.Workload.Name()
			}
		}
		if err != nil {
			first = cmp.Or(first, err)
			if !reported[err.Error()] {
				reported[err.Error()] = true
				fmt.Fprintf(options.Progress, "skipping a combination: %s\n", oneline.Error(err))
			}
			continue
		}
		c.number = len(r.cells) + 1
		r.cells = append(r.cells, c)
	}
	if len(r.cells) == 0 {
		return nil, first
	}
	if options.Bucket != "" {
		var err error
		if r.remote, err = openRemoteShard(options); err != nil {
			return nil, err
		}
		r.options.Dir = r.remote.dir
	}
	return r, nil
}

// A workerKind identifies the cells that share worker processes. Simulated Go packages need another
// binary, in which the seeds of other targets would not repeat as they do in the run command.
type workerKind struct {
	world    string
	packages bool
	variant  string // see worker.Variant
}

// varies names the workload or the nemesis of a cell in which each seed chooses its own.
const varies = "mixed"

// combinations returns all cells, unresolved. Their order determines which shard runs a trial.
func (o Options) combinations() (cells []*cell) {
	flags := shellwords.Join(o.storedFlags())
	o = o.withDefaultAxes()
	for _, target := range o.Targets {
		for _, workload := range o.Workloads {
			for _, nemesis := range o.Nemeses {
				for _, world := range o.Worlds {
					c := &cell{
						key:    campaign.Cell{Target: target, Workload: cmp.Or(workload, varies), Nemesis: cmp.Or(nemesis, varies), World: world, Flags: flags},
						trial:  spec.Trial{Target: target, Workload: workload, Nemesis: nemesis, World: world}.Or(o.Trial),
						weight: 1,
					}
					for _, value := range []string{target, workload, nemesis, world} {
						c.weight *= cmp.Or(o.Weights[value], 1)
					}
					cells = append(cells, c)
				}
			}
		}
	}
	return cells
}

// resolve checks that the cell's trials can be run, and determines their world.
func (c *cell) resolve(ctx context.Context, catalog spec.Catalog, hunt bool) (err error) {
	if hunt {
		c.trial, c.example, err = mix.Resolve(ctx, c.trial, catalog)
	} else {
		c.example, err = catalog.Resolve(ctx, c.trial)
	}
	if err != nil {
		return err
	}
	c.key.World = cmp.Or(c.key.World, c.example.World.Name())
	c.trial.World = c.key.World
	c.workers = workerKind{world: c.key.World}
	if worker.IsVirtual(c.example.World) {
		c.workers.packages = programs.UsesProcesses(c.example.Target)
		c.workers.variant = worker.Variant(c.example.Target)
	}
	return nil
}

// Cells returns the combinations that the campaign runs, as campaigns.db records them.
func (r *Runner) Cells() []campaign.Cell {
	return xslices.Map(r.cells, func(c *cell) campaign.Cell { return c.key })
}

// Run runs the trials that are not yet recorded, shrinks new violations and writes the report.
// If ctx ends, it returns what is recorded so far, and a later call resumes the campaign.
//
// A trial that fails or cannot be run is part of the result, not an error. The result is non-nil
// beside an error only if the upload to Options.Bucket failed.
func (r *Runner) Run(ctx context.Context) (*Result, error) {
	if worker.IsWorker() { // it would start workers without end
		return nil, errors.New("this process is a campaign's worker; call runner.Main at the start of main or TestMain")
	}
	for _, c := range r.cells {
		if err := worker.BuildPackages(ctx, c.example, r.options.Progress); err != nil {
			return nil, err
		}
	}
	if r.remote == nil {
		return r.runLocally(ctx)
	}
	if err := r.remote.download(ctx); err != nil {
		return nil, err
	}
	result, err := r.runLocally(ctx)
	return result, errors.Join(r.remote.upload(ctx), err)
}

func (r *Runner) runLocally(ctx context.Context) (*Result, error) {
	database, err := campaign.Create(r.options.Dir)
	if err != nil {
		return nil, err
	}
	defer database.Close()
	s, err := r.openSession(database)
	if err != nil {
		return nil, err
	}
	defer s.lock.Close()
	if err := s.runTrials(ctx); err != nil {
		return nil, err
	}
	if err := s.shrinkNew(ctx); err != nil {
		return nil, err
	}
	interrupted := ctx.Err() != nil
	s.campaign.Ended = !interrupted
	if err := database.Save(s.campaign); err != nil {
		return nil, err
	}
	planned := s.campaign
	if r.options.Shard.Of > 1 {
		planned.Trials = 0 // the other shards' trials are not missing
	}
	return summarize(database, planned, interrupted, r.options.Progress)
}
