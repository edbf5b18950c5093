package hunting

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/gotest"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worker/worldsetup"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// The defaults of [Check] for [Options].
const (
	checkSeeds = 100
	// checkEpisodeSeeds replaces that in a hunt with episodes, whose seeds cost up to twice as much.
	checkEpisodeSeeds  = 50
	checkRealTimeSeeds = 3
	checkShrink        = 10 * time.Second
)

// maxReserve is the most time that Check keeps before go test's timeout, to stop its workers.
const maxReserve = 15 * time.Second

var errTestTimeout = errors.New("go test is about to reach its -timeout")

// A Mode is the function of package rashomontest that a test has called.
type Mode int

// The modes.
const (
	ForHunt Mode = iota
	ForRun       // one trial with the defaults of the run command
	ForPlay      // a scenario, for a few seeds
)

// Check runs trials from a test, as package rashomontest documents.
func Check(t testing.TB, mode Mode, trial harness.Trial, options Options) Result {
	t.Helper()
	c := newCheckCall(t, mode, trial, options)
	if result, isWorker := c.asWorker(); isWorker {
		return result
	}
	gotest.DisableCache()
	ctx, done := testContext(t)
	defer done()
	defer func() { c.stopProgress() }()
	result, err := c.run(ctx)
	if err != nil {
		c.fatal(ctx, err)
	}
	c.id.Remember(result)
	return result
}

// fatal ends the test because of an error, unless that only follows from a call of t.Skip.
func (c *checkCall) fatal(ctx context.Context, err error) {
	c.t.Helper()
	c.relay.endIfSkipped()
	if c.ofSystem() && errors.Is(err, spec.ErrUnsupportedWorkload) {
		err = fmt.Errorf("%w (in this test, System.Workload)", err)
	}
	gotest.PrintIfInterrupted(ctx, c.t, oneline.Lines(err.Error()))
	c.t.Fatal(oneline.Lines(err.Error()))
}

func newCheckCall(t testing.TB, mode Mode, trial harness.Trial, options Options) *checkCall {
	t.Helper()
	applyTestFlags(&trial, &options)
	c := &checkCall{t: t, trial: trial, options: options, mode: mode, relay: newRelay(t), stopProgress: func() {}}
	c.id, c.assigned = caller.Begin(t)
	c.inDefaultWorld = trial.World == nil && testFlags.world == ""
	if trial.World == nil {
		var err error
		if c.trial, err = worldsetup.Choose(t.Context(), trial, worldsetup.Request{Simulate: true}); err != nil {
			t.Fatalf("rashomontest: set the trial's World: %v", err)
		}
	}
	c.options.Catalog = spec.Catalog{Workloads: options.Catalog.Workloads, Families: options.Catalog.Families}
	if testFlags.world == "" {
		return c
	}
	moved, err := c.in(testFlags.world)
	if err == nil {
		return moved
	}
	if c.assigned == nil { // A worker may have the flag for the sake of a later call.
		t.Fatalf("-%s %s: %v", worldFlag, testFlags.world, err)
	}
	return c
}

// A checkCall is one call of Check.
type checkCall struct {
	t        testing.TB
	id       caller.Call
	assigned *caller.Assignment // nil unless this process is a worker or a node
	trial    harness.Trial
	options  Options
	relay    *relay
	mode     Mode
	// fromSeed is the first seed, once the call runs new trials instead of saved or requested ones.
	fromSeed uint64
	// inDefaultWorld means that neither the trial nor a flag has named a world.
	inDefaultWorld bool
	// movedFrom is the trial's own world, if it runs in another.
	movedFrom string
	// progressFile, if not empty, is the file through which workers report the progress of their trials.
	progressFile string
	stopProgress func()
}

// ofSystem reports whether advice can name the fields of a rashomontest.System.
func (c *checkCall) ofSystem() bool { return caller.TraitsOf(&c.trial.Target).OfSystem }

// testContext returns a context that ends at an interrupt or before go test's timeout. The caller must report its
// result before it calls done.
func testContext(t testing.TB) (ctx context.Context, done func()) {
	ctx, cancel := beforeTimeout(t)
	t.Cleanup(cancel)
	return gotest.UntilInterrupt(ctx)
}

// beforeTimeout returns a context that ends shortly before go test would panic.
func beforeTimeout(t testing.TB) (context.Context, context.CancelFunc) {
	if test, ok := t.(interface{ Deadline() (time.Time, bool) }); ok {
		if deadline, ok := test.Deadline(); ok {
			return context.WithDeadlineCause(t.Context(), deadline.Add(-min(maxReserve, time.Until(deadline)/4)), errTestTimeout)
		}
	}
	return context.WithCancel(t.Context())
}

func (c *checkCall) run(ctx context.Context) (Result, error) {
	c.t.Helper()
	requested, shrink, ok, err := c.requestedTrial()
	if err != nil {
		return Result{}, err
	}
	repeatsRace := testFlags.trial == "" && c.looksForRaces(requested) // Its world stands for the race detector.
	if ok && !repeatsRace {
		c = c.callFor(requested)
	}
	s, err := c.newSearch(ctx)
	switch {
	case err != nil:
		return Result{}, err
	case ok:
		result, err := s.runEach(ctx, []spec.Trial{requested})
		if err != nil {
			return result, err
		}
		s.options.Shrink = shrink
		mayConfirm := requested.Replay != "" && shrink == 0
		if mayConfirm {
			s.examine(ctx, result.Findings)
		} else {
			s.announceAndExamine(ctx, &result)
		}
		if shrink > 0 {
			c.saveFindings(result.Findings)
		}
		if mayConfirm {
			if result, checked, err := c.confirmRequested(ctx, s, requested, result); checked || err != nil {
				return result, err
			}
		}
		c.report(ctx, s, result)
		return result, nil
	}
	if result, failed, err := c.replaySaved(ctx, s); failed || err != nil {
		return result, err
	}
	run := s.run
	switch c.mode {
	case ForRun:
		run = s.runDefault
	case ForPlay:
		run = s.runScenario
	}
	c.fromSeed = s.firstSeed
	result, err := run(ctx)
	foundBeforeSkip := errors.Is(err, errSkipped) && result.Conformance() == checker.NotAsClaimed
	if err != nil && !foundBeforeSkip {
		return result, err
	}
	c.saveFindings(result.Findings)
	c.report(ctx, s, result)
	return result, nil
}

// newSearch validates the call and builds the worker binary.
func (c *checkCall) newSearch(ctx context.Context) (*search, error) {
	c.t.Helper()
	if c.trial.Target.Open == nil {
		return nil, errors.New("rashomontest: the target must set Program and Open")
	}
	fixed := spec.Trial{Seed: c.trial.Seed}
	var example spec.Trial
	if c.trial.Workload != nil {
		example.Workload = c.trial.Workload.Name()
	} else {
		example.Workload = c.trial.Target.Defaults.Workload
	}
	resolved, err := mix.WithSupportedWorkload(example, func(t spec.Trial) (harness.Trial, error) { return c.options.Catalog.Apply(ctx, t, c.trial) })
	if err != nil {
		return nil, err
	}
	if c.trial.Workload == nil {
		// A client may need a cluster to show what it supports, and then no workload would be left.
		if _, known := harness.Serves(ctx, resolved.Target, resolved.Workload); !known {
			fixed.Workload = resolved.Workload.Name()
		}
	}
	options, err := c.completeOptions()
	if err != nil {
		return nil, err
	}
	if err := worker.BuildPackages(ctx, c.trial, options.Progress); err != nil {
		return nil, err
	}
	binary, unpatched, err := worker.ThisTest(ctx, c.id, c.trial.World, options.Progress)
	if err == nil && programs.Unmodified(c.trial.Target) {
		err = unpatched
	}
	if err != nil {
		return nil, fmt.Errorf("cannot build the test for the simulation: %w", err)
	}
	if unpatched != nil {
		c.t.Logf("%s, so failures may not reproduce: %v", worker.NotDeterministic, unpatched)
	}
	if warning := worker.HiddenFlags(); binary.Repeats && warning != "" {
		c.t.Log(warning)
	}
	if err := c.relayProgress(options.Progress); err != nil {
		return nil, err
	}
	cutoff, _ := ctx.Deadline()
	assignment, err := c.id.Assign(c.t.TempDir(), c.progressFile, cutoff.UTC())
	if err != nil {
		return nil, err
	}
	binary.Env = append(binary.Env, assignment)
	if c.movedFrom != "" && testFlags.world == "" {
		binary.Arguments = append([]string{"-" + worldFlag + "=" + c.trial.World.Name()}, binary.Arguments...)
	}
	s := newSearch(options, binary, mix.NewConfig(c.options.Catalog, fixed, c.trial, binary.Repeats))
	s.config.KeepTrial, s.workload = true, resolved.Workload.Name()
	s.relay = c.relay
	s.options.Announce = c.announce
	s.choosesSeeds = c.options.Seeds == 0 && c.options.For == 0
	if c.options.Progress == nil && !testing.Verbose() {
		s.urgent = os.Stdout
	}
	if caller.BuildSetting("-race") == "true" {
		s.wantsRaces = binary.Repeats
		s.raceWorker = func(ctx context.Context) (pool.Binary, error) {
			binary, _, err := worker.ThisTest(ctx, c.id, process.World(), options.Progress)
			binary.Env = append(binary.Env, assignment)
			return binary, err
		}
	}
	if options.Dir != filepath.Join(worker.StartDir, gotest.RunsDir) { // a passing test leaves nothing there
		s.profileDir = options.Dir
	}
	return s, nil
}

func (c *checkCall) completeOptions() (Options, error) {
	o, seeds := c.options, checkRealTimeSeeds
	switch virtual := worker.IsVirtual(c.trial.World); {
	case c.mode == ForPlay && virtual:
		seeds = playSeeds
	case c.mode == ForPlay:
		seeds = 1
	case virtual:
		seeds, o.Shrink = checkSeeds, cmp.Or(o.Shrink, checkShrink)
	}
	if o.For == 0 {
		o.Seeds = cmp.Or(o.Seeds, seeds)
	}
	switch {
	case o.Dir != "" || c.trial.Dir != "":
		o.Dir = cmp.Or(o.Dir, c.trial.Dir)
	case gotest.Artifacts():
		o.Dir = c.t.ArtifactDir()
	default:
		o.Dir = filepath.Join(worker.StartDir, gotest.RunsDir)
	}
	if o.Report == nil {
		o.Report = c.trial.Report
		if o.Report == nil {
			o.Report = runreport.Write
		}
	}
	o.Progress = cmp.Or(o.Progress, c.trial.Progress)
	if o.Progress == nil && testing.Verbose() {
		o.Progress = c.t.Output()
	}
	var err error
	if o.Dir, err = filepath.Abs(o.Dir); err != nil { // workers start in the package's directory
		return o, err
	}
	return o, o.complete(c.trial.World)
}

// report fails the test unless the result is a pass.
func (c *checkCall) report(ctx context.Context, s *search, result Result) {
	c.t.Helper()
	brief := c.summarize(ctx, result)
	if brief.Verdict == summary.Pass && len(result.saved) == 0 {
		c.removeRuns(s, &result)
	}
	c.print(ctx, brief)
}

// removeRuns deletes the runs that a passing hunt saved for expected findings, unless the user chose
// a place for them.
func (c *checkCall) removeRuns(s *search, result *Result) {
	if s.options.Dir != filepath.Join(worker.StartDir, gotest.RunsDir) {
		return
	}
	for i := range result.Findings {
		finding := &result.Findings[i]
		gotest.RemoveRun(c.t, finding.Dir)
		finding.Dir = ""
		for j := range finding.Others {
			gotest.RemoveRun(c.t, finding.Others[j].Dir)
			finding.Others[j].Dir = ""
		}
	}
}

func whyInterrupted(ctx context.Context) string {
	if errors.Is(context.Cause(ctx), errTestTimeout) {
		return errTestTimeout.Error() + "; raise it"
	}
	return "it was interrupted"
}
