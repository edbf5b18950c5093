package rashomontest

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/hunting"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

// A Subject is what a test is about. That is usually a [System]. A [harness.Target] describes a system by hand, and a
// [harness.Trial] adds a workload, faults or other settings of your own to a target. [System.Trial] returns one to start from.
//
// Whatever a trial leaves unset gets the same default as for a System. Its Seed is the first seed, and its Dir is the
// directory under which runs are saved.
type Subject interface {
	System | harness.Target | harness.Trial
}

// Run runs one trial, and fails the test unless the system keeps its promises. Like the command "rashomon run", it
// uses five nodes and the default faults, unless the subject says otherwise. The faults last for 20 seconds, plus the time
// for which they wait for failovers, which may add a minute. Run logs the path of the report, also after a pass.
//
// An inconclusive trial, such as one in which no write succeeded, fails the test too. The result is zero if the trial
// ended before it was checked.
//
// For example, with a [System] named store:
//
//	func TestPartitions(t *testing.T) {
//		system := store
//		system.Nodes, system.Faults = 3, "partition"
//		rashomontest.Run(t, system)
//	}
func Run[S Subject](t testing.TB, subject S) checker.Result {
	t.Helper()
	if savedRun != "" {
		recheck(t, subject)
		return checker.Result{}
	}
	return hunting.Check(t, hunting.ForRun, trialOf(t, subject), hunting.Options{}).Last
}

// HuntOptions control a [Hunt]. The flags of go test override them.
type HuntOptions struct {
	// Seeds is the number of trials. The default is 50 or 100 in the simulation and otherwise 3, or no limit if For is set.
	Seeds int
	// For, if positive, is the time after which no more trials start.
	For time.Duration
	// Parallel is the number of concurrent trials. The default is one for each CPU in the simulation, and otherwise 1.
	Parallel int
	// KeepGoing continues after the first failure. Most later seeds then avoid the kinds of events that preceded it.
	KeepGoing bool
	// RepeatEvery is the number of simulated seeds of which one runs twice, to check determinism. The default is 100.
	RepeatEvery int
	// Shrink is the time to spend shrinking each failure. The default is 10 s in the simulation. A negative one means none.
	Shrink time.Duration
	// Explain, if positive, is the time to spend searching for the cause of each simulated failure.
	Explain time.Duration
	// Workloads, if not nil, returns workloads of your own, new ones on every call. Families are faults of your own. Seeds
	// choose among those and the built-in ones.
	Workloads func() []harness.Workload
	Families  []nemesis.Family
}

// A HuntResult says what a hunt has found, for tests that expect a violation which the claim allows.
type HuntResult struct {
	// Conformance is the verdict. The test has failed unless it is checker.AsClaimed.
	Conformance checker.Conformance
	// Trials counts the seeds that ran to a verdict or crashed a node.
	Trials int
	// Violations has an example of each anomaly of each finding.
	Violations []anomaly.Violation
}

// Found reports whether a trial has shown the anomaly.
func (r HuntResult) Found(name anomaly.Name) bool {
	return slices.ContainsFunc(r.Violations, func(v anomaly.Violation) bool { return v.Anomaly == name })
}

// Hunt runs many trials, and fails the test unless the system keeps its promises in all of them. Like the command
// "rashomon hunt", it varies whatever the subject leaves unset from seed to seed: the faults, the load, the number of
// nodes, and the workload among those that the client supports. It saves the runs that fail, with their reports.
// It takes at most one [HuntOptions].
//
// For example, with a [System] named store, "go test -rashomon.seeds 500" runs 500 trials of this test:
//
//	func TestStore(t *testing.T) { rashomontest.Hunt(t, store) }
func Hunt[S Subject](t testing.TB, subject S, options ...HuntOptions) HuntResult {
	t.Helper()
	var o HuntOptions
	switch {
	case len(options) > 1:
		t.Fatal("rashomontest: Hunt takes at most one HuntOptions")
	case len(options) == 1:
		o = options[0]
	}
	if savedRun != "" {
		recheck(t, subject)
		return HuntResult{}
	}
	return resultOf(hunting.Check(t, hunting.ForHunt, trialOf(t, subject), hunting.Options{
		Catalog: spec.Catalog{Workloads: o.Workloads, Families: o.Families},
		Seeds:   o.Seeds, For: o.For, Parallel: o.Parallel, KeepGoing: o.KeepGoing,
		RepeatEvery: o.RepeatEvery, Shrink: o.Shrink, Explain: o.Explain,
	}))
}

func resultOf(hunt hunting.Result) HuntResult {
	result := HuntResult{Conformance: hunt.Conformance(), Trials: hunt.Trials}
	for _, finding := range hunt.Findings {
		result.Violations = append(result.Violations, finding.Violation)
		for _, other := range finding.Others {
			result.Violations = append(result.Violations, other.Violation)
		}
	}
	return result
}

func trialOf[S Subject](t testing.TB, subject S) harness.Trial {
	t.Helper()
	switch subject := any(subject).(type) {
	case harness.Target:
		return harness.Trial{Target: subject}
	case harness.Trial:
		return subject
	}
	trial, err := any(subject).(System).Trial()
	if err != nil {
		t.Fatal(err)
	}
	return trial
}

// withOwnDefaults moves a trial's parameters into its target's defaults, from which scenarios and comparisons plan theirs.
func withOwnDefaults(trial harness.Trial) harness.Trial {
	defaults := &trial.Target.Defaults
	defaults.Parameters = trial.Parameters.Or(defaults.Parameters)
	trial.Parameters = harness.Parameters{}
	if trial.Workload != nil {
		defaults.Workload = trial.Workload.Name()
	}
	return trial
}
