package harness

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/exact"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
)

// A Scheduler is a Nemesis whose faults follow from its name, its interval and the trial's seed.
type Scheduler interface {
	Nemesis
	// FaultInterval returns the mean time between faults, or zero if the harness paces them.
	FaultInterval() time.Duration
	// Reschedule returns the nemesis of the same kind with the given name and interval.
	Reschedule(name string, interval time.Duration) (Nemesis, error)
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
