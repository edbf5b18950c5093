package worker

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/exact"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// A simulated history depends on more than the trial's settings: on whether each was given or derived, and on every
// cache that the process has filled before, because filling one inside the simulation draws random numbers. A worker
// therefore repeats a run by getting that run's own order again. It reads nothing of the run, and cannot take another
// path than the first worker did.

// A recordedOrder is what a run keeps of its order, in history.Request.
type recordedOrder struct {
	// Trial has no target and no workload file. The manifest finds those in the present checkout.
	Trial spec.Trial `json:"trial"`
	// Resolved is the digest of what the worker made of it.
	Resolved string `json:"resolved"`
}

// A repetition accompanies the order of a recorded run.
type repetition struct {
	caller.Repeated
	Resolved string `json:"resolved"` // as in the recordedOrder
	// Replay is the spec.Trial to run instead if the order now means another trial.
	Replay json.RawMessage `json:"replay"`
}

// orderFor returns the order of a trial. That of an unchanged replay is the order of the recorded run, if it has one.
func orderFor(trial spec.Trial) order {
	asked := order{Trial: trial}
	whole, isUnchanged := unchangedReplay(trial)
	if !isUnchanged {
		return asked
	}
	dir := filepath.Dir(whole.Replay)
	manifest, repeats := exact.Manifest(dir)
	var recorded recordedOrder
	if !repeats || json.Unmarshal(manifest.Request.Order, &recorded) != nil {
		return asked
	}
	again := recorded.Trial
	again.Target = whole.Target
	if manifest.WorkloadFile != "" {
		again.Workload = whole.Workload
	}
	judging := spec.Trial{Engine: trial.Engine, CheckTime: trial.CheckTime, CheckMemoryMiB: trial.CheckMemoryMiB}
	if len(trial.Allow)+len(trial.Forbid) > 0 {
		again.Allow = trial.Allow
		again.Forbid = trial.Forbid
	}
	replay, _ := json.Marshal(trial) // It has only strings and finite numbers, or the order cannot be sent either.
	repeated := caller.Repeated{Dir: dir, Anomaly: exact.Anomaly(dir)}
	return order{Trial: judging.Or(again), Repeats: &repetition{repeated, recorded.Resolved, replay}}
}

// unchangedReplay returns the trial with the settings of the run that it replays. It returns false if there is no such run,
// or if the trial changes the system or a setting that affects the history.
func unchangedReplay(trial spec.Trial) (spec.Trial, bool) {
	whole, err := trial.WithReplayed()
	if err != nil || filepath.Base(whole.Replay) != history.NemesisFile {
		return whole, false
	}
	recorded, err := spec.Trial{Replay: whole.Replay}.WithReplayed()
	changes := whole.ChangesFrom(recorded)
	return whole, err == nil && !changes.Target && !changes.Run
}

// resolveOrder returns the trial of an order, and adds to args what the run must record of the order.
func (r Runner) resolveOrder(ctx context.Context, sent order, args *caller.Args) (harness.Trial, error) {
	trial, err := r.Resolve(ctx, sent.Trial)
	resolved := ""
	if err == nil {
		resolved = digestOf(trial)
	}
	if repeats := sent.Repeats; repeats != nil {
		if resolved != repeats.Resolved {
			var replay order
			if err := json.Unmarshal(repeats.Replay, &replay.Trial); err != nil {
				return trial, fmt.Errorf("decode the replay: %w", err)
			}
			return r.resolveOrder(ctx, replay, args)
		}
		args.Repeated = repeats.Repeated
	}
	if err != nil || sent.Replay != "" {
		return trial, err
	}
	recorded := recordedOrder{sent.Trial, resolved}
	recorded.Trial.Target = ""
	if caller.Of(&trial).WorkloadFile != "" {
		recorded.Trial.Workload = ""
	}
	args.Order, err = json.Marshal(recorded)
	return trial, err
}

// digestOf changes with the build, and with each setting that a target's defaults or a test's code can give a trial.
func digestOf(trial harness.Trial) string {
	given := spec.Of(trial)
	given.Engine = ""
	given.CheckTime = 0
	given.CheckMemoryMiB = 0
	if trial.Workload != nil {
		given.Workload = trial.Workload.Name()
	}
	if trial.World != nil {
		given.World = trial.World.Name()
	}
	if trial.Nemesis != nil {
		given.Nemesis = trial.Nemesis.Name()
	}
	if scheduler, ok := trial.Nemesis.(harness.Scheduler); ok {
		given.Interval = scheduler.FaultInterval()
	}
	return exact.Digest(given.Command(exact.Build()))
}
