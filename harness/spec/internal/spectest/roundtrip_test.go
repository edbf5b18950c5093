package spectest

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/targets/raft"
)

// A setting is carried from a Trial to the harness, to trial.json and back. A new field fails this test until
// it makes that trip, or is listed as one that does not.
func TestEverySettingComesBackFromARun(t *testing.T) {
	elsewhere := []string{
		"Nemesis", "Interval", "Waits", "FailFast", // a replay has the faults and the end that they led to
		"CheckTime", "CheckMemoryMiB", "Consent", "Replay", // chosen for each replay
		"Age", // needs a Go package and a worker
	}
	setting := raft.Target(raft.Options{}).Settings[0]
	given := spec.Trial{
		Target: "raft", Workload: "register", Nemesis: "none", World: "sim", Nodes: 1, Concurrency: 2, Rate: 50, Operations: 1000, Deletes: -1, Seed: 5,
		Warmup: time.Second, Duration: 2 * time.Second, Recovery: 300 * time.Millisecond, Timeout: 400 * time.Millisecond, ValueSize: 64,
		Engine: "porcupine", FailoverTimeout: 11 * time.Second, LeaderTimeout: 12 * time.Second, MembershipTimeout: 13 * time.Second,
		SettleTimeout: 14 * time.Second, ReadyTimeout: 15 * time.Second, RecoveryTimeout: 16 * time.Second, StartTimeout: 17 * time.Second,
		Settings: map[string]string{setting.Name: setting.Values[1]}, SyncTime: 2 * time.Millisecond,
		Allow: []string{"stale read"}, Forbid: []string{"lost commit"},
	}
	run, _ := replayIn(t, true, given)
	back, err := spec.Trial{Replay: run.Dir}.WithReplayed()
	if err != nil {
		t.Fatal(err)
	}
	back.Settings = map[string]string{setting.Name: back.Settings[setting.Name]} // the others have their defaults
	for field, want := range reflect.ValueOf(given).Fields() {
		got := reflect.ValueOf(back).FieldByIndex(field.Index)
		if !slices.Contains(elsewhere, field.Name) && (want.IsZero() || !reflect.DeepEqual(got.Interface(), want.Interface())) {
			t.Errorf("%s was %v and comes back as %v", field.Name, want, got)
		}
	}
}
