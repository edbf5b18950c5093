package mix

import (
	"maps"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

func TestSomeSeedsLowerAllSettings(t *testing.T) {
	testtier.Full(t, "plans many seeds")
	c, lowest := packageConfig(), map[string]string{}
	c.Trial.Target.Settings = nil
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		c.Trial.Target.Settings = append(c.Trial.Target.Settings, harness.Setting{Name: name, Values: []string{"1000", "1", "10"}})
		lowest[name] = "1"
	}
	trials := withPatterns(drawAll(t, c, 400, 1, nil))[:200]
	// Independent choices would give fewer than one.
	if joint := len(xslices.Filter(trials, func(trial spec.Trial) bool { return maps.Equal(trial.Settings, lowest) })); joint < 40 || joint > 80 {
		t.Errorf("%d of %d seeds lower all settings, want about 60", joint, len(trials))
	}
	wantDrawn(t, trials, []string{"--set a=10"}, nil)
}
