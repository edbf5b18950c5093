package fromfile

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/execution/settings"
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
	for field := range reflect.TypeFor[spec.Trial]().Fields() {
		if setting, _ := reflect.TypeFor[settings.Values]().FieldByName(field.Name); setting.Tag.Get("defaults") == "" {
			continue
		}
		key := field.Tag.Get("flag")
		value := map[string]string{"workload": "register", "nemesis": "kill"}[key]
		if field.Type == reflect.TypeFor[time.Duration]() {
			value = "3s"
		} else if value == "" {
			value = "3"
		}
		target, err := Target(write(t, minimal+"trial: {"+key+": "+value+"}"))
		got := spec.Trial(settings.Of(settings.InDefaults(&target.Defaults))).Flags()
		if err != nil || !slices.Equal(got, []string{"--" + key, value}) {
			t.Errorf("%s: %s gives %q, %v", key, value, got, err)
		}
	}
}
