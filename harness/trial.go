package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/course"
	"github.com/rashomon-io/rashomon/harness/internal/garbage"
	"github.com/rashomon-io/rashomon/harness/internal/phases"
	"github.com/rashomon-io/rashomon/internal/base/rundir"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/portlinks"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/exact"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// Run runs the trial and judges it. What it recorded stays in trial.Dir, also
// when it fails or ctx ends; the returned run has that directory's name. An
// error means that the trial could not be carried out, not that the target
// misbehaved: that is what the result says. An error beside a result that has a
// verdict is of what came after: the report could not be written, the cluster not
// be removed, or the trial not be finished after it had shown a violation.
func Run(ctx context.Context, trial Trial) (*history.Run, checker.Result, error) {
	plan, err := resolve(ctx, trial)
	if err != nil {
		return nil, checker.Result{}, err
	}
	return plan.run(ctx)
}

// run is [Run] for a trial that has been resolved.
func (t *trialPlan) run(ctx context.Context) (*history.Run, checker.Result, error) {
	none := checker.Result{}
	t, err := t.makeDir()
	if err != nil {
		return nil, none, err
	}
	if t.args.Visit != nil {
		return &history.Run{Dir: t.Dir}, none, t.visit(ctx)
	}
	unlink, err := t.linkOldDisks()
	if err != nil {
		return nil, none, err
	}
	defer unlink()
	garbage, restore := garbage.Start(t.deterministic())
	defer restore()
	last := t.attemptUntilFinal(ctx, garbage)
	recorded, result, err := last.recorded, last.result, last.err
	checked := err == nil
	if course.WasCutShort(ctx, result, err) {
		if partial, found, proven, unwritten := t.partialCheck().Conclude(ctx); proven {
			recorded, result, checked = partial, found, unwritten == nil
			err = errors.Join(err, unwritten)
		}
	}
	if checked && t.Report != nil {
		if failed := t.Report(t.Dir); failed != nil {
			err = errors.Join(err, fmt.Errorf("write the report for %s: %w", t.Dir, failed))
		}
	}
	return recorded, result, errors.Join(err, last.left)
}

// makeDir makes the run directory, if that is not another run's already, and returns the plan that has it.
func (t *trialPlan) makeDir() (*trialPlan, error) {
	if t.Dir == "" {
		dir, err := runfiles.CreateDir("runs", t.Target.String()+"-"+t.Workload.Name(), time.Now())
		if err != nil {
			return nil, err
		}
		t = t.inDir(dir)
	}
	if _, err := os.Stat(filepath.Join(t.Dir, history.HistoryFile)); err == nil {
		return nil, fmt.Errorf("trial: %s already contains a run; choose another directory", t.Dir)
	}
	if err := rundir.Make(t.Dir); err != nil {
		return nil, err
	}
	return t, os.MkdirAll(filepath.Join(t.Dir, history.LogsDir), 0o755)
}

// changeable returns why no node can join or leave, or nil.
func (t *Trial) changeable() error {
	switch _, attached := t.World.(worlds.Standing); {
	case attached:
		return errors.New("membership changes are not supported on an attached cluster")
	case t.Target.Join == nil || t.Target.Leave == nil || t.Target.Members == nil:
		return fmt.Errorf("membership changes are not supported: target %s does not define Join, Leave and Members", t.Target.Name)
	case t.Target.MembersIn != "" && !slices.Contains(strings.Split(t.Target.MembersIn, ","), t.World.Name()):
		return fmt.Errorf("membership changes are not supported here: target %s supports them only in the %s world", t.Target.Name, strings.ReplaceAll(t.Target.MembersIn, ",", " or "))
	case len(t.Target.Roles) > 0 && t.Target.MembersRole == "":
		return fmt.Errorf("membership changes are not supported: the nodes of %s have roles; name the one that changes in members.role, or MembersRole in Go", t.Target.Name)
	}
	return nil
}

// Supports returns nil if the trial can inject faults of this kind, and otherwise the reason. That depends on the
// world and, for faults such as membership changes, on the target.
func (t Trial) Supports(ctx context.Context, fault cluster.Fault) error {
	t.World = cmp.Or(t.World, t.Target.World)
	port, ofPort := portlinks.PortOf(fault)
	switch {
	case t.World == nil:
		return errors.New("the trial has no world")
	case ofPort:
		return t.canLimitTo(port)
	case fault == cluster.MembersFault:
		return t.changeable()
	case fault == cluster.AddressFault:
		return t.canChangeAddresses(ctx)
	case slices.Contains(maintenanceFaults, fault):
		return t.canMaintain(fault)
	case fault == cluster.VersionFault && t.Target.Upgrade == nil:
		return fmt.Errorf("target %s has no version to upgrade to; set one, as in etcd:version=3.5.21,upgrade=3.6.5", t.Target)
	}
	return t.World.Supports(ctx, fault)
}

// Longest returns an upper bound on the time that the trial spends on its phases and on waiting
// for the system. It does not include installing the target or checking the history.
func (t Trial) Longest() time.Duration {
	partial := newResolver(t)
	_ = partial.applyDefaults() // Run reports invalid settings.
	partial.adaptFaults()
	return phases.Lengths{
		Quiet: partial.Quiet, Faults: partial.Duration, Recovery: cmp.Or(partial.Recovery, defaultRecovery), Waits: partial.Waits,
		Limits:        partial.limits(),
		HasDrivers:    t.Target.Drivers != nil,
		ReadsReplicas: partial.automatic.duration,
		Restarts:      partial.restartsAtEnd(),
		Probed:        t.Target.Probe.Read != nil || t.Target.ReplicatedLog.Read != nil,
	}.Longest()
}

// Replay returns the trial that a run directory holds, of the same Target, Workload and
// World. Where possible, that is the exact repetition of [Trial.Rerun]. Otherwise
// clients issue the same operations at the same times (see Again), and the same
// faults are played. If there are any, the Nemesis must be a Replayer, such as
// nemesis.Schedule{}, which knows the built-in faults.
//
// If path is a file of events, such as a run's nemesis.jsonl, the trial keeps its settings, and its workload
// generates the operations, as with the --replay flag. Only a shrunk run brings its operations along.
func (t Trial) Replay(path string) (Trial, error) {
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		return t.replayEvents(path, false)
	}
	return t.replayRun(path, true)
}

// replayRun repeats a run exactly, or else replays its events with its settings.
func (t Trial) replayRun(dir string, reissue bool) (Trial, error) {
	if rerun, ok := t.Rerun(dir); ok {
		return rerun, nil
	}
	return t.replayFaults(dir, reissue)
}

// replayFaults replays the events of a run with its settings.
func (t Trial) replayFaults(dir string, reissue bool) (Trial, error) {
	plan, err := filepath.Abs(runfiles.PlanOf(dir))
	if err != nil {
		return t, fmt.Errorf("replay: %w", err)
	}
	manifest, err := history.ReadManifest(plan)
	if err != nil {
		return t, fmt.Errorf("replay: %w", err)
	}
	t.adoptSettings(manifest)
	return t.replayEvents(filepath.Join(plan, history.NemesisFile), reissue)
}

// replayEvents makes the trial inject the faults in a file. It issues the operations that are recorded beside
// the file if reissue is set or the run was shrunk. Otherwise it is better to generate them again: recorded
// operations cannot react to the replies, so their final reads may be incomplete.
func (t Trial) replayEvents(path string, reissue bool) (Trial, error) {
	events, err := runfiles.EventsIn(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // a run that was written by hand may have none
		return t, fmt.Errorf("replay: %w", err)
	}
	if filepath.Base(path) == history.NemesisFile {
		t.replay.dir = fixcheck.RunDir(path)
	}
	if replayer, ok := t.Nemesis.(Replayer); ok {
		if t.Nemesis, err = replayer.Replay(events); err != nil {
			return t, err
		}
	} else if slices.ContainsFunc(events, func(e history.Event) bool { return e.Type == history.Inject }) {
		return t, fmt.Errorf("replay: %s contains faults, but the trial's Nemesis cannot replay them; use nemesis.Schedule{}, or nemesis.With for custom faults", filepath.Dir(path))
	}
	restart := xslices.Find(events, func(e history.Event) bool { return e.Type == history.Restart })
	t.replay.restarts = restart.Type != ""
	t.replay.powerLoss = cluster.Harm(restart.Mode)
	if len(events) > 0 {
		caller.Of(&t).ReplayOf = path
	}
	manifest, _ := history.ReadManifest(filepath.Dir(path)) // a list of faults has none
	if !reissue && !manifest.Replayed {
		return t, nil
	}
	run, err := history.ReadRun(filepath.Dir(path))
	if err != nil {
		return t, fmt.Errorf("replay: %w", err)
	}
	if manifest.Replayed || len(run.History.Operations) > 0 { // the plan of a replay of faults has none
		t.Workload, t.Rate, t.Operations = Again(t.Workload, run), -1, 0
	}
	return t, nil
}

// Rerun returns the trial that repeats the run in dir from its seed, with t's Target, Workload and
// World. If those are unchanged, the history is the same byte for byte.
//
// It returns false unless the run and this process are deterministic simulations with the same
// versions of Go and Rashomon, the run's nemesis.jsonl has not been edited, and t.Nemesis is the run's
// own or a [Scheduler] that knows its faults. [Trial.Replay] works in every case.
func (t Trial) Rerun(dir string) (Trial, bool) {
	was, repeats := exact.Manifest(dir)
	request := was.Request
	if !repeats || request.Build != exact.Build() || !t.deterministic() {
		return t, false
	}
	rerun := t
	if fixed, ok := t.Workload.(again); ok {
		rerun.Workload = fixed.Workload
	}
	scheduler, isScheduler := t.Nemesis.(Scheduler)
	switch {
	case request.NoNemesis:
		rerun.Nemesis = nil
	case isScheduler:
		var err error
		if rerun.Nemesis, err = scheduler.Reschedule(was.Nemesis, request.Interval); err != nil {
			return t, false
		}
	case t.Nemesis == nil || t.Nemesis.Name() != was.Nemesis:
		return t, false
	}
	rerun.adoptSettings(was)
	rerun.Parameters = rerun.WithRequest(*request)
	caller.Of(&rerun).ReplayOf = ""
	rerun.replay.dir = dir
	rerun.replay.anomaly = exact.Anomaly(dir)
	return rerun, true
}

// adoptSettings gives the trial the settings of a recorded run. Its own timeouts and checker options take precedence.
func (t *Trial) adoptSettings(was history.Manifest) {
	own := t.Timeouts
	t.Parameters = ParametersOf(was)
	t.Timeouts = own.or(t.Timeouts)
	t.Seed = was.Seed
	t.Options.Engine = cmp.Or(t.Options.Engine, checker.Engine(was.Engine))
	t.Settings = t.declared(was.Settings)
}

// declared returns the settings that the target has. It may be another one than was recorded.
func (t *Trial) declared(settings map[string]string) map[string]string {
	settings = maps.Clone(settings)
	maps.DeleteFunc(settings, func(name, _ string) bool {
		return !slices.ContainsFunc(t.Target.Settings, func(s Setting) bool { return s.Name == name })
	})
	return settings
}

// deterministic reports whether the trial's seed determines its history.
func (t *Trial) deterministic() bool {
	world, ok := cmp.Or(t.World, t.Target.World).(worlds.Deterministic)
	return ok && world.Repeats()
}

// Summary describes a result in about 20 lines, as the command does: PASS, FAIL or INCONCLUSIVE with the
// reason, one violation with its witness and cause, what was not tested, and where the run is.
func Summary(run *history.Run, result checker.Result) string { return summary.Of(run, result).String() }

// A Trial is one run of one target × workload × nemesis × seed. Its zero
// fields mean the target's Defaults, or else those of [Parameters].
type Trial struct {
	Target   Target
	Workload Workload
	Nemesis  Nemesis       // default: none
	World    cluster.World // default: whatever the Target brings
	// Fallback, if not nil, is the world in which the trial starts over if, once the cluster is ready,
	// its nodes turn out to connect to each other past World's links.
	Fallback cluster.World

	Parameters
	Seed    uint64 // default: drawn at random, and printed
	Options checker.Options

	// Dir is the run directory; default runs/<target>-<workload>-<time>.
	Dir string
	// Progress receives a line now and then; nil means silence.
	Progress io.Writer
	// Command is how to repeat the run, for its reports.
	Command string
	// Report, if not nil, is called with the run directory once result.json is
	// written, such as runreport.Write.
	Report func(dir string) error

	replay replaySource // set by Replay and Rerun
	callerHolder
}

type callerHolder = caller.Holder

// MaxConcurrency is the limit of Parameters.Concurrency.
const MaxConcurrency = 10_000
