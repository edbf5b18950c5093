package fromfile

import (
	"strings"
	"testing"
	"time"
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
