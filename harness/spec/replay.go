package spec

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
)

// WithReplayed fills the fields that t does not set from the run that t.Replay names, if any, and
// replaces t.Replay with the path of that run's nemesis.jsonl.
func (t Trial) WithReplayed() (Trial, error) {
	if t.Replay == "" {
		return t, nil
	}
	if info, err := os.Stat(t.Replay); err == nil && info.IsDir() {
		t.Replay = filepath.Join(history.PlanOf(t.Replay), history.NemesisFile)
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
	recorded := Trial{
		Target: m.Asked(), Workload: cmp.Or(m.WorkloadFile, m.Workload), World: m.World, Nodes: len(m.Nodes), Concurrency: m.Concurrency,
		Rate: cmp.Or(m.RatePerSecond, -1), Operations: m.Operations, Seed: m.Seed, ValueSize: m.ValueSize,
		Warmup: m.Quiet, Duration: m.Faults, Recovery: m.Recovery, Timeout: m.Timeout, Settings: m.Settings, SyncTime: m.SyncTime,
		FailoverTimeout: m.Timeouts.Failover, LeaderTimeout: m.Timeouts.Leader, MembershipTimeout: m.Timeouts.Membership,
		ReadyTimeout: m.Timeouts.Ready, RecoveryTimeout: m.Timeouts.Recovery, StartTimeout: m.Timeouts.Start,
	}
	if len(t.Allow)+len(t.Forbid) == 0 {
		recorded.Allow, recorded.Forbid = m.Claim.Allow, m.Claim.Forbid
	}
	return t.Or(recorded), nil
}

// withReplayedDuration takes the length of the faults phase from a schedule that has no trial.json.
func (t Trial) withReplayedDuration() (Trial, error) {
	events, err := readEvents(t.Replay)
	if err != nil {
		return t, err
	}
	schedule := history.Run{Events: events}
	begin, end := schedule.PhaseBegins(history.Faults), schedule.PhaseBegins(history.Recovery)
	if end != history.Never && end > begin {
		t.Duration = cmp.Or(t.Duration, end-begin)
	}
	return t, nil
}

// applyReplay makes the trial inject the recorded faults. If the recorded run had fixed operations,
// as a shrunk run does, the trial issues those too.
func (c Catalog) applyReplay(t Trial, trial harness.Trial) (harness.Trial, error) {
	events, err := readEvents(t.Replay)
	if err != nil {
		return trial, err
	}
	if replayer, ok := trial.Nemesis.(harness.Replayer); ok {
		trial.Nemesis, err = replayer.Replay(events)
	} else {
		trial.Nemesis, err = nemesis.Replay(events, c.Families...)
	}
	if err != nil {
		return trial, err
	}
	dir := filepath.Dir(t.Replay)
	if m, err := history.ReadManifest(dir); err == nil && m.Replayed {
		run, err := history.ReadRun(dir)
		if err != nil {
			return trial, fmt.Errorf("--replay: %w", err)
		}
		trial.Workload = harness.Again(trial.Workload, run)
	}
	return trial, nil
}

func readEvents(path string) ([]history.Event, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("--replay: %w", err)
	}
	defer file.Close()
	events, err := history.ReadEvents(file)
	if err != nil {
		return nil, fmt.Errorf("--replay %w", history.InFile(path, err))
	}
	return events, nil
}
