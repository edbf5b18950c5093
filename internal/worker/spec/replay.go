package spec

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/yamlfile"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/nemesis"
)

// WithReplayed fills the fields that t does not set from the run that t.Replay names, if any, and
// replaces t.Replay with the path of that run's nemesis.jsonl.
func (t Trial) WithReplayed() (Trial, error) {
	if t.Replay == "" {
		return t, nil
	}
	if info, err := os.Stat(t.Replay); err == nil && info.IsDir() {
		t.Replay = filepath.Join(runfiles.PlanOf(t.Replay), history.NemesisFile)
	}
	path, err := filepath.EvalSymlinks(t.Replay) // runs/latest will point to another run
	if err != nil {
		return t, fmt.Errorf("--replay needs a run directory or its %s: %w", history.NemesisFile, err)
	}
	t.Replay = path
	m, err := history.ReadManifest(filepath.Dir(path))
	if errors.Is(err, fs.ErrNotExist) {
		return t.withReplayedDuration()
	}
	if err != nil {
		return t, fmt.Errorf("--replay: %w", err)
	}
	m.Source.Resolve(filepath.Dir(path), &m.File, &m.WorkloadFile)
	recorded := Trial{
		Target:     m.Asked(),
		Workload:   cmp.Or(m.WorkloadFile, m.Workload),
		World:      m.World,
		Parameters: harness.ParametersOf(m),
		Engine:     checker.Engine(m.Engine),
		Seed:       m.Seed,
	}
	if name, _, _ := strings.Cut(t.Target, ":"); name != "" && name != m.Target && (m.File == "" || !yamlfile.HasExtension(name)) {
		recorded.Settings = nil // they belong to another target
	}
	if t.Workload != "" && t.Workload != recorded.Workload {
		recorded.Deletes = 0 // they belong to another workload
	}
	if len(t.Allow)+len(t.Forbid) == 0 {
		recorded.Allow, recorded.Forbid = m.Claim.Allow, m.Claim.Forbid
	}
	return t.Or(recorded), nil
}

// withReplayedDuration takes the length of the faults phase from a schedule that has no trial.json.
func (t Trial) withReplayedDuration() (Trial, error) {
	events, err := runfiles.EventsIn(t.Replay)
	if err != nil {
		return t, fmt.Errorf("--replay %w", err)
	}
	schedule := history.Run{Events: events}
	begin, end := schedule.PhaseBegins(history.Faults), schedule.PhaseBegins(history.Recovery)
	if end != history.Never && end > begin {
		t.Duration = cmp.Or(t.Duration, end-begin)
	}
	return t, nil
}

// changesReplay reports whether t differs from the replayed run in anything that affects its history.
func (t Trial) changesReplay() bool {
	recorded, err := Trial{Replay: t.Replay}.WithReplayed()
	changes := t.ChangesFrom(recorded)
	return err != nil || filepath.Base(t.Replay) != history.NemesisFile || changes.Target || changes.Run
}

// applyReplay leaves the replay to the harness, with a nemesis that knows the catalog's faults.
func (c Catalog) applyReplay(t Trial, trial harness.Trial) (harness.Trial, error) {
	families := c.FamiliesOf(trial.Target)
	if _, err := nemesis.Parse("none", 0, families...); err != nil { // With would panic
		return trial, fmt.Errorf("replay: %w", err)
	}
	schedule, isSchedule := trial.Nemesis.(nemesis.Schedule)
	schedule = nemesis.Combine(schedule, nemesis.With(families...))
	if isSchedule || trial.Nemesis == nil {
		trial.Nemesis = schedule
	}
	if rerun, ok := trial.Rerun(filepath.Dir(t.Replay)); ok && !t.changesReplay() {
		return rerun, nil
	}
	if _, ok := trial.Nemesis.(harness.Replayer); !ok {
		trial.Nemesis = schedule
	}
	return trial.Replay(t.Replay)
}
