package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/driving"
	"github.com/rashomon-io/rashomon/harness/internal/load"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
	"github.com/rashomon-io/rashomon/internal/world/commands"
)

// driversStream is the user of the trial's random numbers that drivers are.
const driversStream = MaxConcurrency + 1

// driven returns the part that drivers have in the trial.
func (t *Trial) driven() history.Driven {
	workload := t.Workload
	if replay, ok := workload.(again); ok {
		workload = replay.Workload
	}
	if _, alone := workload.(drivers.Alone); alone {
		return history.DrivenAlone
	} else if t.Target.Drivers != nil {
		return history.DrivenBeside
	}
	return ""
}

// hasClients reports whether the workload has operations besides the runs of drivers.
func (t *Trial) hasClients() bool { return t.driven() != history.DrivenAlone }

// validateDrivers refuses what a trial without clients cannot do.
func (t *Trial) validateDrivers() error {
	switch {
	case t.hasClients():
		return nil
	case t.Target.Drivers == nil:
		return fmt.Errorf("trial: %s has no drivers; add them, or choose another workload", t.Target)
	case t.Concurrency > 1 || t.Operations > 0:
		return errors.New("trial: the numbers of clients and of operations do not apply to drivers; to run loads side by side, set the load's parallel")
	case t.hasCases():
		return fmt.Errorf("trial: a comparison measures single operations, so %s needs a client besides its drivers", t.Target)
	}
	t.Concurrency = 1
	return nil
}

// worldFaults returns the faults that the world must prepare for. It counts the traffic of a load only on the clients' links.
func (t *Trial) worldFaults(ctx context.Context) []cluster.Fault {
	needs := t.needs()
	if t.Target.Drivers != nil && !t.Target.Services.Commands && !slices.Contains(needs, cluster.ClientFault) && t.World.Supports(ctx, cluster.ClientFault) == nil {
		return append(slices.Clip(needs), cluster.ClientFault)
	}
	return needs
}

// prepareDrivers sets r.drivers, if the target has any, and runs those that come before the trial.
func (r *run) prepareDrivers(ctx context.Context) (err error) {
	if r.Target.Drivers == nil {
		return nil
	}
	r.drivers, err = driving.New(ctx, r.Target.Drivers, driving.Config{
		Cluster: clientSide{r.members}, Serving: r.members.Serving, Guard: r.guard, Secrets: r.secrets, Dir: r.files, Tally: r.tally,
		Seed: r.Seed, Random: random(r.Seed, driversStream), Rate: r.Rate, LeaderOnly: r.Target.LeaderOnly, Logf: r.tell,
	})
	if err == nil {
		err = r.drivers.Prepare(ctx)
	}
	if err != nil {
		return fmt.Errorf("drivers of %s: %w", r.Target, whyNot(ctx, err))
	}
	return nil
}

// startDrivers starts the drivers of the load. Without clients, the only worker does nothing until the drivers have ended.
func (r *run) startDrivers(ctx context.Context) {
	if r.drivers == nil {
		return
	}
	recording := driving.Recording{Recorder: r.recorder, NewProcess: r.load.NewProcess}
	if r.hasClients() {
		r.drivers.Start(ctx, recording)
		return
	}
	r.pacer.unobserved, recording.Completed = !r.drivers.ShowsService(), r.pacer.inform
	r.drivers.Start(ctx, recording)
	r.load.Generators = []load.Generator{func(round *load.Round, _ time.Duration, _ *history.Operation) (load.Step, bool) {
		select {
		case <-round.Done():
		case <-r.drivers.Ended():
		}
		return load.Step{}, false
	}}
}

// closeDrivers kills the drivers that still run. It may be called again.
func (r *run) closeDrivers() {
	if r.drivers == nil {
		return
	}
	if err := r.drivers.Close(); err != nil {
		r.tell("%v", err)
	}
}

// collectAssertions fetches what the containers' SDKs have written, unless that is among the logs already.
func (r *run) collectAssertions(ctx context.Context) error {
	if host, ok := cluster.As[commands.Host](r.members); ok && r.Target.Services.Commands {
		return host.CollectAssertions(ctx)
	}
	return nil
}
