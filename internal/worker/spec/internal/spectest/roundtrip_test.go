package spectest

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/targets/raft"
)

// A setting is carried from a Trial to the harness, to trial.json and back. A new field fails this test until
// it makes that trip, or is listed as one that does not.
func TestEverySettingComesBackFromARun(t *testing.T) {
	elsewhere := []string{
		"nemesis", "interval", "waits", "fail-fast", // a replay has the faults and the end that they led to
		"check-time", "check-memory", "replay", // chosen for each replay
		"age", // needs a Go package and a worker
	}
	setting := raft.Target(raft.Options{}).Settings[0]
	given := spec.Trial{
		Target: "raft", Workload: "register", Nemesis: "none", World: "sim", Nodes: 1, Concurrency: 2, Rate: 50, Operations: 1000, Deletes: -1, Seed: 5,
		Quiet: time.Second, Duration: 2 * time.Second, Recovery: 300 * time.Millisecond, Timeout: 400 * time.Millisecond, ValueSize: 64,
		Engine: "porcupine", Timeouts: harness.Timeouts{Start: 11 * time.Second, Ready: 12 * time.Second, Leader: 13 * time.Second, Failover: 14 * time.Second,
			Recovery: 15 * time.Second, Membership: 16 * time.Second, Settle: 17 * time.Second},
		Settings: map[string]string{setting.Name: setting.Values[1]}, SyncTime: 2 * time.Millisecond,
		Allow: []string{"stale read"}, Forbid: []string{"lost commit"},
	}
	run, _ := replayIn(t, true, given)
	back, err := spec.Trial{Replay: run.Dir}.WithReplayed()
	if err != nil {
		t.Fatal(err)
	}
	back.Settings = map[string]string{setting.Name: back.Settings[setting.Name]} // the others have their defaults
	if back.Target != given.Target {
		t.Errorf("the target comes back as %q", back.Target)
	}
	for i, want := range given.Fields() {
		got := back.Fields()[i]
		if !slices.Contains(elsewhere, want.Flag) && (!want.IsSet() || !slices.Equal(got.Words(), want.Words())) {
			t.Errorf("%s was %q and comes back as %q", want.Flag, want.Words(), got.Words())
		}
	}
}
