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
	"context"
	"io"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/feature/failedrun"
	"github.com/rashomon-io/rashomon/internal/feature/hunting"
	"github.com/rashomon-io/rashomon/internal/feature/mix"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
)

// The default and the limits of [Options].
const (
	DefaultSeeds = hunting.DefaultSeeds // 1,000
	MaxSeeds     = hunting.MaxSeeds     // 100,000,000
	MaxParallel  = hunting.MaxParallel  // 1,024
)

// TrialVariable is the environment variable that makes [Check] run one trial instead of hunting. Its
// value is a [spec.Trial] in JSON. If a test calls Check several times, the key "check" selects
// the call, counting from 1. The key "shrink", a duration such as "1m", shrinks a failure for that long.
const TrialVariable = failedrun.TrialVariable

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

// A Result is what a hunt found and how much it tested. Its method Conformance returns the verdict, and Summary describes
// what was tested. Its Findings begin with the unexpected ones. See [hunting.Result] for all fields.
type Result = hunting.Result

// A Finding is a group of violations that probably have one cause. It embeds the [Example] of its most frequent anomaly.
// See [hunting.Finding] for all fields.
type Finding = hunting.Finding

// An Example is the run in which an anomaly appeared soonest. It has the Violation, the Trial, the run's Dir and the
// Command that reproduces it. See [hunting.Example].
type Example = hunting.Example

// CodeCoverage says how much of the nodes' code ran in any trial of a hunt. See [hunting.CodeCoverage] for its fields.
type CodeCoverage = hunting.CodeCoverage

// Check hunts from a test, and fails the test unless the hunt's Conformance is AsClaimed.
// It needs no main.go and no TestMain:
//
//	func TestStore(t *testing.T) {
//		hunt.Check(t, harness.Trial{Target: store}, hunt.Options{})
//	}
//
// Each seed varies what the trial leaves unset. Trial.Seed is the first seed, and the default world
// is the simulation if the target can run there. By default Check runs 100 seeds in the simulation, or 50 if they have episodes, and
// shrinks each finding for 10 s. In real time, it runs 3 seeds without shrinking. A negative Options.Shrink turns shrinking off.
// Runs are saved with their reports in rashomon-runs, or in t.ArtifactDir() with -artifacts.
//
// The flags -rashomon.seed, -rashomon.seeds, -rashomon.for, -rashomon.keep-going, -rashomon.repeat-every
// and -rashomon.world of go test override the arguments; see package rashomontest.
//
// # Saved failures
//
// Like go test -fuzz, Check saves each failure under testdata/rashomon/<test name>. Later runs replay
// these first and fail without hunting while the bug is there. Commit them as regression tests. A
// change to the code can shift the timing so that a replay misses the bug. A saved failure therefore
// records how often it fails with other seeds, and a replay that passes is followed by more of those.
// The test fails unless they confirm the fix.
//
// A failure message includes a command that runs only the failing trial. The one in the report needs no saved failure,
// because it uses [TrialVariable]. [harness.ReplayVariable] also works.
//
// # Workers
//
// Each trial runs in a new process of the test binary, which runs the test function again up to this
// call. The code before it must therefore build the same trial every time, and should be quick. There,
// an earlier call of Check just returns its result. In the process world, nodes start the same way.
// These processes get the test's environment, its own flags and arguments, and -short. If the test fails, is skipped or
// logs there, it does so here too.
//
// Deferred and cleanup functions run there as well, but the code after the call does not. A failure in them therefore
// counts only if they pass in a process that runs no trial, and if their messages do not mention goroutines, which a
// trial leaves behind. A mock's expectations and a check for leaks apply to the test's own process as usual.
//
// For the simulation, the Go toolchain builds the test binary again with a deterministic runtime, with
// the same -tags and -ldflags but without -race and -cover. The first build takes a few minutes. If
// there is no toolchain or source, Check logs a warning and continues without determinism, provided that each node is a
// Program.Run. With a Go release that the simulation does not support, it uses another installed one. If there is none,
// the default world is real processes.
//
// Check stops before go test's -timeout, and fails if the hunt is not done by then. After an interrupt, it prints what
// it has found so far. A pass is not cached.
func Check(t testing.TB, trial harness.Trial, options Options) Result {
	t.Helper()
	return hunting.Check(t, hunting.HuntTrial, trial, hunting.Options(options))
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
	return hunting.Run(ctx, trial, hunting.Options(options))
}

// Resolve checks a trial as [Run] does before it starts. It returns the settings that all seeds
// share, including the world, and an example of a trial with them.
func Resolve(ctx context.Context, trial spec.Trial, catalog spec.Catalog) (fixed spec.Trial, example harness.Trial, err error) {
	return mix.Resolve(ctx, trial, catalog)
}

// Main runs one trial and exits if [Run] started this process as a worker. Otherwise it returns at
// once. The catalog must be the one that is passed to Run.
func Main(catalog spec.Catalog) { worker.Main(catalog.Resolve) }
