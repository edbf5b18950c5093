package rashomontest

import (
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/describe/scenario"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
	"github.com/rashomon-io/rashomon/internal/hunting"
	"github.com/rashomon-io/rashomon/workloads"
)

// Play starts the system, and calls a function whose steps inject the faults and make the requests. It then heals the
// faults, waits until the nodes serve again, checks the history, and writes a report. It fails the test if an assertion of
// the function has failed, or if the system has not kept its promises.
//
// In the simulation, Play runs the function for 10 seeds, and otherwise once. Each run has a process of its own, so the
// function cannot pass results to the rest of the test. It must return within System.Duration, by default five minutes.
// If a node accepts no write after the steps, the function may run again on a new cluster.
// If the system names a Workload, that runs beside the steps. It must not have Faults, nor a trial a Nemesis.
//
// For example, this fails if a node that is cut off answers with stale data:
//
//	rashomontest.Play(t, store, func(s *rashomontest.Scenario) {
//		s.Cut("n3")
//		s.Await("a write", func() error { return s.Write("n1", "x", 1) })
//		s.Read("n3", "x") // may fail, but must not miss the write
//	})
func Play[S Subject](t testing.TB, subject S, steps func(*Scenario)) {
	t.Helper()
	if savedRun != "" {
		recheck(t, subject)
		return
	}
	var trial harness.Trial
	var err error
	if system, ok := any(subject).(System); ok {
		trial, err = system.scenarioTrial(t, steps)
	} else {
		trial, err = scenarioOf(t, trialOf(t, subject), steps)
	}
	if err != nil {
		t.Fatal(err)
	}
	hunting.Check(t, hunting.ForPlay, trial, hunting.Options{})
}

func (s System) scenarioTrial(t testing.TB, steps func(*Scenario)) (harness.Trial, error) {
	beside := runsBesideSteps(s.Workload)
	switch {
	case s.Faults != "" || s.Interval != 0:
		return harness.Trial{}, errors.New("rashomontest: System.Faults does not apply to Play, whose steps inject the faults; leave it and Interval empty")
	case s.Rate != 0 && !beside && s.Drivers.Load == nil:
		return harness.Trial{}, errors.New("rashomontest: in Play, System.Rate applies only to a Workload beside the steps")
	case s.Model != nil && s.Workload == typedmodel.Name:
		s.Workload = ""
	}
	trial, err := s.trial(true)
	if err != nil {
		return trial, err
	}
	if s.Model == nil && s.Workload == "" {
		trial.Target.Defaults.Workload = driverrun.Workload
		if s.Dial != nil {
			trial.Target.Defaults.Workload = workloadOfSteps(t, trial.Target)
		}
	}
	return withSteps(t, trial, beside, steps)
}

// scenarioOf is like [System.scenarioTrial] for a trial that is written by hand. The steps replace its target's default faults.
func scenarioOf(t testing.TB, trial harness.Trial, steps func(*Scenario)) (harness.Trial, error) {
	if trial.Nemesis != nil {
		return trial, errors.New("rashomontest: Trial.Nemesis does not apply to Play, whose steps inject the faults; leave it nil")
	}
	beside := trial.Workload != nil && runsBesideSteps(trial.Workload.Name())
	if trial.Rate != 0 && !beside && trial.Target.Drivers == nil {
		return trial, errors.New("rashomontest: in Play, Trial.Rate applies only to a Workload beside the steps")
	}
	trial = withOwnDefaults(trial)
	if trial.Workload == nil && trial.Target.Open != nil {
		trial.Target.Defaults.Workload = workloadOfSteps(t, trial.Target)
	}
	return withSteps(t, trial, beside, steps)
}

// runsBesideSteps reports whether the workload that a subject names has a load of its own.
func runsBesideSteps(workload string) bool {
	return workload != "" && workloadtable.Of(workload).Load != workloadtable.ByDrivers
}

// workloadOfSteps returns the workload that checks the steps' own operations.
func workloadOfSteps(t testing.TB, target harness.Target) string {
	if lack, _ := harness.Serves(t.Context(), target, workloads.Register{}); lack != nil {
		return driverrun.Workload
	}
	return checker.Register.String()
}

func withSteps(t testing.TB, trial harness.Trial, beside bool, steps func(*Scenario)) (harness.Trial, error) {
	if steps == nil {
		return trial, errors.New("rashomontest: Play needs a function")
	}
	return scenario.Apply(trial, scenario.Config{
		T: t, Beside: beside, Driven: trial.Target.Drivers != nil,
		Steps: func(run *scenario.Run) { steps(&Scenario{run, run}) },
	})
}

// A Scenario has the steps of a function that [Play] calls. They may be called from several goroutines, for which the
// function must wait. A step takes a node by its name, such as "n1", or all nodes of a role by the name of that.
//
// A Scenario is also a [testing.TB], to be passed to assertions such as those of testify. A failed one is a violation. Its
// Context ends with the function, and its Cleanup functions are called then. An assertion that fails later, in a goroutine
// for which the function has not waited, still counts while the cluster runs.
//
// A step that cannot be taken, such as a fault that the world does not have, ends the function and fails the test.
type Scenario struct {
	testing.TB
	run *scenario.Run
}

// Clients stands for the system's clients and the test's own, among the nodes of [Scenario.Cut], [Scenario.Reset] and
// [Scenario.Delay]. The fault then affects only the links between them and the other named nodes, or all if none is named.
const Clients = cluster.Clients

// Cut separates the nodes from all others, until [Scenario.Heal]. They still reach each other, and clients reach them.
// Traffic is held up silently, so requests time out.
func (s *Scenario) Cut(nodes ...string) { s.run.HitLinks("Cut(", "partition", "silent", nodes) }

// Reset is like [Scenario.Cut], but breaks the connections and refuses new ones, so requests fail at once.
func (s *Scenario) Reset(nodes ...string) { s.run.HitLinks("Reset(", "partition", "reset", nodes) }

// Delay is like [Scenario.Cut], but only delays the traffic. Each direction gets the whole delay.
func (s *Scenario) Delay(delay time.Duration, nodes ...string) {
	s.run.HitLinks(fmt.Sprintf("Delay(%v, ", delay), "latency", "delay="+delay.String(), nodes)
}

// Kill ends the nodes at once. [Scenario.Heal] starts them again, with their data.
func (s *Scenario) Kill(nodes ...string) { s.run.HitNodes("Kill", "kill", nodes) }

// Pause stops the execution of the nodes, until [Scenario.Heal].
func (s *Scenario) Pause(nodes ...string) { s.run.HitNodes("Pause", "pause", nodes) }

// Inject injects a fault in the syntax of the flag --nemesis, such as "powerloss:n1", "partition:n1:to=n2" or
// "clock:n2:offset=-1h". It lasts until [Scenario.Heal], or as long as its for= says. Inject returns when the fault is in
// effect or, if it waits for a log line, a site or a reply, when it is armed. A run in which it never happens is inconclusive.
func (s *Scenario) Inject(fault string) { s.run.Inject(fault) }

// Heal ends all faults. It does not wait until restarted nodes serve.
func (s *Scenario) Heal() { s.run.Heal() }

// Leader waits until a node leads that is not among the given ones, and returns it. It needs System.Leader, and fails after
// System.Timeouts.Failover, by default a minute. If several nodes lead for two seconds, it returns one of them.
func (s *Scenario) Leader(except ...string) string { return s.run.Leader(except...) }

// Await calls condition until that returns nil. It fails with the last error after System.Timeouts.Recovery, by default a minute.
// It does not interrupt a call, so condition needs a timeout of its own.
func (s *Scenario) Await(what string, condition func() error) { s.run.Await(what, condition) }

// Read calls Read of the system's client for a node, with a timeout of five seconds. The operation is checked against the
// system's claim, so only [Scenario.Write] may change the key.
func (s *Scenario) Read(node, key string) (value int64, found bool, err error) {
	return s.run.Read(node, key)
}

// Write is like [Scenario.Read] for the client's Write. After the function has returned, the key is read at every node.
func (s *Scenario) Write(node, key string, value int64) error { return s.run.Write(node, key, value) }

// Do is like [Scenario.Read] for an operation of the model, which must be the System's. The key is as in a [Draw]: RunKey
// gets it, and the final reads visit it.
func (Porcupine[C, I, O]) Do(s *Scenario, node, key string, input I) (O, error) {
	output, err := s.run.Do(node, key, input, reflect.TypeFor[I](), reflect.TypeFor[O]())
	typed, _ := output.(O) // a nil interface has no type
	return typed, err
}

// Address returns the address of a node for a client of the test's own. It stays valid when the node restarts. The requests
// of such a client are not recorded, so the test must assert their results.
func (s *Scenario) Address(node string) string { return s.run.Address(node) }

// Nodes returns the nodes of the given roles, or all if there are none.
func (s *Scenario) Nodes(roles ...string) []string { return s.run.Nodes(roles...) }
