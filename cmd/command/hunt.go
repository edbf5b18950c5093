package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/harness/pool"
)

const (
	maxSeeds    = 100_000_000
	maxParallel = 1024
	huntBatch   = 100             // seeds, of which one is tried twice
	trialSlack  = 5 * time.Minute // beyond its phases and its check

	realDuration = 10 * time.Second // of faults where time is real, and a cluster takes seconds to start
)

// huntUsual are the defaults that differ from those of run. Of what was tried, they found the
// planted bugs soonest. What else they depend on, each seed draws: see swarm.
var huntUsual = map[string]string{
	"world": sim.World().Name(), "warmup": "500ms", "duration": "4s", "recovery": "500ms",
	"workload": drawn, "nemesis": drawn, "interval": drawn, "rate": drawn, "nodes": drawn,
}

// huntFlags are those of run, and how many trials there are.
type huntFlags struct {
	trialFlags
	seeds, parallel int
	length, shrink  time.Duration
	keepGoing       bool
}

func (c Command) huntCommand() *cobra.Command {
	flags := huntFlags{trialFlags: trialFlags{of: c}}
	command := &cobra.Command{
		Use:   "hunt [TARGET[:OPTIONS]]",
		Short: "Run a target with many seeds until it violates its claim",
		Long: `Runs many trials of one target with consecutive seeds. In the simulation (--world sim,
the default), a trial takes a fraction of a second and several run in parallel.
Targets that run as separate programs are tested in real time, one trial at a time
unless --parallel is given.

Each seed picks its own workload, faults, fault interval, request rate and cluster
size at random. Setting one of those flags fixes the value for all seeds.

The hunt stops at the first violation that the target's claim does not allow, unless
--keep-going is given. Violations are grouped by anomaly and preceding fault. For
each group, the run with the earliest violation is saved, with its report and the
command that reproduces it. The other runs are discarded.`,
		Example: c.example(`  NAME hunt TARGET
  NAME hunt CHOICE --seeds 10000 --keep-going
  NAME hunt TARGET --for 10m --workload set --nemesis kill
  NAME hunt TARGET --world process --for 8h --parallel 2`),
		Args:              operands(0, 1, c.oneTarget()),
		ValidArgsFunction: c.completeOneTarget,
		RunE: func(command *cobra.Command, args []string) error {
			name, trial, err := flags.asked(command, args)
			if err != nil {
				return err
			}
			if err := flags.sound(command, trial); err != nil {
				return err
			}
			return flags.hunt(command, name, trial)
		},
	}
	flags.register(command, 0)
	own := command.Flags()
	own.IntVar(&flags.seeds, "seeds", 1000, "maximum number of seeds to run")
	own.DurationVar(&flags.length, "for", 0, "start no new trials after this long (default: no limit)")
	own.IntVar(&flags.parallel, "parallel", 0, "number of concurrent trials (default: one per CPU in the simulation, otherwise 1)")
	own.DurationVar(&flags.shrink, "shrink", 0, "time to spend shrinking one run of each unexpected violation (--world sim only)")
	own.BoolVar(&flags.keepGoing, "keep-going", false, "continue after the first unexpected violation")
	own.Lookup("seed").Usage = "`number` of the first seed (default: random, and printed)"
	own.Lookup("dir").Usage = "`directory` for the saved runs (default: runs)"
	own.Lookup("duration").Usage = "how long to inject faults; " + realDuration.String() + " outside the simulation if not set"
	own.Lookup("interval").Usage = "mean time between faults"
	own.Lookup("rate").Usage = "total `number` of operations per second, or -1 for no limit"
	group(own, searchFlags, "seeds", "seed", "for", "parallel", "shrink", "keep-going")
	printsVerdict(command, "the findings")
	for flag, value := range huntUsual {
		own.Lookup(flag).DefValue = value
		if value != drawn {
			own.Lookup(flag).Value.Set(value)
		}
	}
	return command
}

// sound refuses numbers that no hunt can have, and fills in the rest.
func (f *huntFlags) sound(command *cobra.Command, trial harness.Trial) error {
	given := command.Flags().Changed
	switch {
	case f.seeds < 1 || f.seeds > maxSeeds:
		return badFlag("seeds", f.seeds, "must be between 1 and %d", maxSeeds)
	case given("for") && f.length <= 0:
		return badFlag("for", f.length, "must be a positive duration, such as 10m")
	case given("parallel") && (f.parallel < 1 || f.parallel > maxParallel):
		return badFlag("parallel", f.parallel, "must be between 1 and %d", maxParallel)
	case f.shrink < 0:
		return badFlag("shrink", f.shrink, "must not be negative")
	}
	_, virtual := trial.World.(cluster.Virtual)
	if f.shrink > 0 && !virtual {
		return fmt.Errorf(`--shrink requires --world sim, not %s; run "%s shrink DIR" on a saved run instead`, trial.World.Name(), f.of.Name)
	}
	if virtual {
		f.parallel = cmp.Or(f.parallel, runtime.GOMAXPROCS(0))
	} else if !given("duration") {
		f.duration = realDuration
	}
	f.parallel = cmp.Or(f.parallel, 1)
	if !given("world") {
		f.world = trial.World.Name() // the target's own, if it has one
	}
	for _, promise := range trial.Target.Claim.Guarantees {
		if g, _ := history.ParseGuarantee(promise); g.Name == history.Converges && !given("recovery") {
			f.recovery = max(f.recovery, g.Time) // else it is undecided
		}
	}
	f.drawSeed()
	f.dir = cmp.Or(f.dir, "runs")
	return nil
}

func (f *huntFlags) hunt(command *cobra.Command, name string, trial harness.Trial) error {
	binary, err := apart(command, trial.World)
	if err != nil {
		return failureError{err}
	}
	ctx, stop := context.WithCancel(command.Context())
	defer stop()
	processes, err := pool.New(ctx, binary, f.parallel, f.longest(trial))
	if err != nil {
		return failureError{err}
	}
	defer processes.Close()
	_, virtual := trial.World.(cluster.Virtual)
	words := f.words(command, "run", name)
	if f.consent != "" {
		words = append(words, "--consent", f.consent)
	}
	found := newFindings(f.dir)
	outcomes := f.start(ctx, processes, words, f.swarm(command, trial, binary.Repeats), virtual)
	untold := live.To(command.ErrOrStderr()).Show(found.progress)
	for t := range outcomes {
		if errors.Is(t.Err, context.Canceled) {
			continue
		}
		news, failed := found.add(t)
		if news != "" {
			fmt.Fprintln(command.ErrOrStderr(), news)
		}
		err = cmp.Or(err, failed)
		if err != nil || found.trials == 0 || found.broken() && !f.keepGoing {
			stop()
		}
	}
	untold()
	if err != nil {
		return failureError{err}
	}
	for _, s := range found.sorts {
		if f.shrink > 0 && s.smaller != "" && !s.admitted && command.Context().Err() == nil {
			s.smallest = f.of.makeSmall(command, s.dir, f.dir, f.shrink)
		}
	}
	fmt.Fprint(command.OutOrStdout(), found.text(trial.Target))
	path, err := found.page(trial.Target)
	if err != nil {
		return failureError{err}
	}
	if path != "" {
		fmt.Fprintf(command.OutOrStdout(), "\nreport         %s\n", path)
	}
	interrupted := command.Context().Err() != nil
	err = found.conclude(interrupted)
	out := outputOf(command)
	out.document, out.report, out.reason = found.document(name, path, err), path, found.reason(trial.Target.String(), interrupted)
	return err
}

// A tried is a seed and what became of it.
type tried struct {
	pool.Outcome
	seed  uint64
	again *pool.Outcome // the second trial of the same seed, if there was one
}

// start tries the seeds, several at a time, until all are tried, the time is up or ctx
// ends. Then it closes the channel.
func (f *huntFlags) start(ctx context.Context, processes *pool.Pool, words []string, mixes swarm, repeats bool) <-chan tried {
	outcomes := make(chan tried)
	began := time.Now()
	var next atomic.Int64
	var workers sync.WaitGroup
	for range f.parallel {
		workers.Go(func() {
			for ctx.Err() == nil && (f.length == 0 || time.Since(began) < f.length) {
				i := int(next.Add(1)) - 1
				if i >= f.seeds {
					return
				}
				t := tried{seed: f.seed + uint64(i)}
				arguments := slices.Concat(words, mixes.draw(t.seed), []string{"--seed", fmt.Sprint(t.seed)})
				t.Outcome = processes.Try(arguments...)
				if repeats && i%huntBatch == 0 && t.Err == nil {
					second := processes.Try(arguments...)
					t.again = &second
				}
				outcomes <- t
			}
		})
	}
	go func() {
		workers.Wait()
		close(outcomes)
	}()
	return outcomes
}
