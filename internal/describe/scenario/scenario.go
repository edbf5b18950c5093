// Package scenario runs a function whose steps inject faults and issue operations. It implements rashomontest.Play.
//
// A [Scenario] is the nemesis of an ordinary trial. The harness runs its function as a driver, the steps order their faults
// from package nemesis, and the load records their operations. Recovery, final reads and checks are those of any trial.
//
// The steps first run on an untouched system. harness/ownwrites.go decides whether they must run again, with writes
// before them that show which nodes accept any.
package scenario

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
	"github.com/rashomon-io/rashomon/nemesis"
)

const (
	// defaultLimit is how long the function may take, and defaultWait how long one of its steps may wait.
	defaultLimit, defaultWait = 5 * time.Minute, time.Minute
	// briefRecovery is the recovery phase if no load runs beside the steps. The wait for service follows it.
	briefRecovery = 100 * time.Millisecond
)

// A director is the nemesis that takes orders.
type director interface {
	harness.Nemesis
	Direct(context.Context, harness.Stage, drivers.Controls) drivers.Faults
}

// Config describes a scenario.
type Config struct {
	// T is the test, which gets the function's logs.
	T     testing.TB
	Steps func(*Run)
	// Beside means that the trial's workload runs during the steps. Driven means that the target has a load of its own.
	Beside, Driven bool
}

// A Scenario runs one trial at a time.
type Scenario struct {
	director
	Config
	limit    time.Duration
	timeouts harness.Timeouts

	// Of the present trial:
	load *load
	run  atomic.Pointer[Run] // nil until the function is called
}

// Apply returns the trial with a scenario as its nemesis. The target's default Duration becomes the limit of the function.
func Apply(trial harness.Trial, c Config) (harness.Trial, error) {
	target, defaults := &trial.Target, &trial.Target.Defaults
	faults, err := nemesis.Parse(driverrun.ScenarioNemesis, 0, nemesis.FamiliesOf(*target)...)
	if err != nil {
		return trial, err
	}
	trial.Nemesis = &Scenario{director: faults.(director), Config: c, limit: cmp.Or(defaults.Duration, defaultLimit), timeouts: defaults.Timeouts}
	// The time limit of any trial has room for the default.
	defaults.Nemesis, defaults.Duration = driverrun.ScenarioNemesis, max(defaults.Duration-defaultLimit, time.Second)
	if !c.Beside && !c.Driven {
		defaults.Recovery, defaults.Rate = briefRecovery, -1
		if workloadtable.Of(defaults.Workload).Load == workloadtable.ByDrivers {
			defaults.Quiet = time.Millisecond
		}
	}
	if target.Drivers == nil {
		target.Drivers = func(context.Context, cluster.Cluster, *rand.Rand) (drivers.Plan, error) { return drivers.Plan{}, nil }
	}
	return trial, nil
}

// Possible implements harness.Nemesis. Only the steps can find out what is impossible.
func (*Scenario) Possible(context.Context, cluster.World, []cluster.Node, map[cluster.Node]string) error {
	return nil
}

// Replay implements harness.Replayer. A replay runs the function again, because timed faults would lack its assertions.
func (s *Scenario) Replay([]history.Event) (harness.Nemesis, error) { return s, nil }

// Idles reports whether the workers wait during the steps.
func (s *Scenario) Idles() bool { return !s.Beside }

// HasOwnClients reports whether the steps of the present trial have taken the address of a node.
func (s *Scenario) HasOwnClients() bool { return s.load.ownClients.Load() }

// Load returns the source of the workers' operations in a new trial.
func (s *Scenario) Load(workload harness.Workload, writes drivers.OwnWrites) harness.Workload {
	s.load = &load{Workload: workload, beside: s.Beside, ownWrites: writes}
	s.run.Store(nil)
	return s.load
}

// PlayWith runs the function, and then heals everything.
func (s *Scenario) PlayWith(ctx context.Context, stage harness.Stage, controls drivers.Controls) error {
	faults := s.Direct(ctx, stage, controls)
	controls.Run(ctx, s.driver(func(ctx context.Context, call drivers.Call) error {
		r := newRun(ctx, s, stage, controls, faults, call)
		s.run.Store(r)
		return r.play()
	}))
	s.load.stepsEnded.Store(true)
	return faults.Heal()
}

// End records a failure since the function has returned, as a further run of its driver. Later ones are ignored.
func (s *Scenario) End(ctx context.Context) {
	r := s.run.Load()
	if r == nil {
		return
	}
	if err := r.takeLateFailure(); err != nil {
		r.controls.Run(ctx, s.driver(func(context.Context, drivers.Call) error { return err }))
	}
}

func (s *Scenario) driver(run func(context.Context, drivers.Call) error) *drivers.Driver {
	return &drivers.Driver{
		Name: string(driverrun.Scenario), Checks: true, Contained: true, Run: run,
		Timeout: s.limit + time.Minute, // The run's own limit comes first, because it can name the last step.
	}
}
