package harness

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/exact"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A Scheduler is a Nemesis whose faults follow from its name, its interval and the trial's seed.
type Scheduler interface {
	Nemesis
	// FaultInterval returns the mean time between faults, or zero if the harness paces them.
	FaultInterval() time.Duration
	// Reschedule returns the nemesis of the same kind with the given name and interval.
	Reschedule(name string, interval time.Duration) (Nemesis, error)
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

// request returns what Rerun needs beyond the manifest, or nil if the seed does not determine the
// run. The trial must not have started.
func (t *trialPlan) request() *history.Request {
	if _, fixed := t.Workload.(again); fixed || t.args.ReplayOf != "" || !t.deterministic() {
		return nil
	}
	request := t.requested()
	request.Build = exact.Build()
	request.Order = t.args.Order
	request.NoNemesis = t.Nemesis == nil
	if scheduler, ok := t.Nemesis.(Scheduler); ok {
		request.Interval = scheduler.FaultInterval()
	}
	if t.automatic.rate {
		request.Rate = 0
	}
	if t.automatic.duration {
		request.Faults = 0
	}
	if t.automatic.timeout {
		request.Timeout = 0
	}
	return &request
}

// warmCaches fills the caches of encoding/json for the files that a replay reads. Filling them inside
// the simulation draws random numbers, so the original run and its replay must both find them full.
func warmCaches() {
	for _, value := range []any{[]history.Event{{}}, &history.Event{}, &history.Manifest{}, &checker.Result{}} {
		_, _ = json.Marshal(value) // only the side effect matters
	}
}

// replayedAnomaly returns the anomaly that the run which this trial replays has shown, if any.
func (t *trialPlan) replayedAnomaly() string {
	if t.args.ReplayOf == "" {
		return t.replay.anomaly
	}
	return exact.Anomaly(fixcheck.RunDir(t.args.ReplayOf))
}

// writeReplayed saves the faults and operations that a deterministic replay was given. What the replay
// records differs from them by microseconds, so only the plan repeats it exactly.
func (t *trialPlan) writeReplayed(manifest history.Manifest) error {
	if t.args.ReplayOf == "" || !t.deterministic() {
		return nil
	}
	events, err := os.ReadFile(t.args.ReplayOf)
	if err != nil {
		return err
	}
	plan, dir := &history.Run{Manifest: manifest}, filepath.Join(t.Dir, runfiles.PlanDir)
	if fixed, ok := t.Workload.(again); ok {
		plan.History = fixed.run.History
	}
	if err := runfiles.WriteRun(dir, plan); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, history.NemesisFile), events, 0o666)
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
