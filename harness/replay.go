package harness

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/trial/settle"
)

// A replaySource is what a trial knows about the run that it replays.
type replaySource struct {
	dir       string
	anomaly   string       // that the run has shown, if Rerun repeats it
	restarts  bool         // whether the replayed events include a history.Restart
	powerLoss cluster.Harm // the mode of that event
}

// A Replayer is a Nemesis that can play again what was recorded of one of its kind.
type Replayer interface {
	Nemesis
	Replay(events []history.Event) (Nemesis, error)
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

// Again returns the workload whose clients do what they did in the run, and nothing else:
// each worker issues the same operations, at the same times since the load began or, for
// the final ones, since the final phase did. What is answered decides nothing, except
// for the inputs of a rashomontest.Session. The trial
// must have as many clients and nodes as the run had, and no Rate.
func Again(workload Workload, run *history.Run) Workload {
	run, _ = settle.OneRound(run, nil)
	return again{workload, run, run.Issued()}
}

type again struct {
	Workload
	run    *history.Run
	issued [][]history.Operation // by worker
}

// Generators implements Workload.
func (a again) Generators(workers []Worker) []Generator {
	end := a.run.PhaseBegins(history.Final)
	if slices.ContainsFunc(a.run.Events, func(e history.Event) bool { return e.Type == history.Unserved }) {
		end = history.Never / 2 // for it takes a load to show that nodes do not serve again
	}
	generators := PerWorker(func(worker Worker) Generator {
		return &onTime{operations: a.operations(worker, false), end: end}
	})(workers)
	if r, ok := a.Workload.(redrawer); ok {
		return r.Redraw(generators)
	}
	return generators
}

// A redrawer is a workload whose inputs depend on earlier replies, so that a replay must make them again.
type redrawer interface {
	Redraw(recorded []Generator) []Generator
}

// Final implements Workload.
func (a again) Final(worker Worker) Generator {
	return &onTime{operations: a.operations(worker, true), began: a.run.PhaseBegins(history.Final)}
}

// Kinds implements OwnKinds.
func (a again) Kinds() history.Kinds { return a.run.Manifest.Kinds }

// Anomalies implements OwnAnomalies.
func (a again) Anomalies() []anomaly.Name { return capability.Anomalies(a.Workload) }

// operations are those that the worker issued, in the final phase or before.
func (a again) operations(worker Worker, final bool) []history.Operation {
	all, began := a.issued[worker.Index%len(a.issued)], a.run.PhaseBegins(history.Final)
	end, _ := slices.BinarySearchFunc(all, began, func(o history.Operation, began time.Duration) int { return cmp.Compare(o.Invoke, began) })
	if final {
		return all[end:]
	}
	return all[:end]
}

// onTime issues recorded operations at the times that they had.
type onTime struct {
	operations []history.Operation
	began, end time.Duration // when the first one could come, and until when none more does
	late       time.Duration // how much later than recorded the first one could come
	begun      bool
}

// Next implements Generator.
func (g *onTime) Next(turn *Turn) (history.Operation, bool) {
	if !g.begun {
		g.begun, g.late = true, turn.Now-g.began
	}
	if len(g.operations) == 0 {
		turn.reach(g.end)
		return history.Operation{}, false
	}
	o := g.operations[0]
	g.operations = g.operations[1:]
	turn.At = o.Invoke + g.late
	return history.Operation{Kind: o.Kind, Key: o.Key, Input: o.Input}, true
}

// ReplayVariable is the environment variable that makes package rashomontest replay a run directory.
const ReplayVariable = "RASHOMON_REPLAY"
