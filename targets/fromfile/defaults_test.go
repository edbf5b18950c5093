package fromfile

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

func TestWarmupAndItsOlderName(t *testing.T) {
	for _, key := range []string{"warmup", "quiet"} {
		target, err := Target(write(t, minimal+"trial: {"+key+": 7s}"))
		if err != nil || target.Defaults.Quiet != 7*time.Second {
			t.Errorf("%s: got %v, %v; want 7s", key, target.Defaults.Quiet, err)
		}
	}
	const want = "store.yaml:6:3: trial: quiet: cannot be combined with warmup"
	if _, err := Target(write(t, minimal+"trial:\n  warmup: 7s\n  quiet: 7s")); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("both keys: got %v, want %q", err, want)
	}
}

func TestEveryDefaultHasAKey(t *testing.T) {
	keys := map[string]string{"workload": "register", "nemesis": "kill", "nodes": "3", "concurrency": "3", "rate": "3"}
	for _, field := range new(spec.Trial).Fields() {
		if _, isTime := field.Pointer.(*time.Duration); isTime && field.Flag != "check-time" && field.Flag != "sync-time" {
			keys[field.Flag] = "3s"
		}
	}
	for key, value := range keys {
		target, err := Target(write(t, minimal+"trial: {"+key+": "+value+"}"))
		d := target.Defaults
		got := spec.Trial{Workload: d.Workload, Nemesis: d.Nemesis, Interval: d.Interval, Parameters: d.Parameters}.Flags()
		if err != nil || !slices.Equal(got, []string{"--" + key, value}) {
			t.Errorf("%s: %s gives %q, %v", key, value, got, err)
		}
	}
}
