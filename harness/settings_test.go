package harness_test

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestResolveSettingsRejectsMistakes(t *testing.T) {
	batch := harness.Setting{Name: "batch", Values: []string{"64", "1"}}
	for _, test := range []struct {
		settings []harness.Setting
		chosen   map[string]string
		want     string
	}{
		{[]harness.Setting{batch}, map[string]string{"bach": "1"}, `unknown setting "bach" (available: batch)`},
		{nil, map[string]string{"batch": "1"}, "store has no settings"},
		{[]harness.Setting{batch, batch}, nil, "declared twice"},
		{[]harness.Setting{{Name: "batch"}}, nil, "has no values"},
		{[]harness.Setting{{Name: "a=b", Values: []string{"1"}}}, nil, "invalid setting name"},
	} {
		_, err := harness.Target{Name: "store", Settings: test.settings}.ResolveSettings(test.chosen)
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("got %v, want %q", err, test.want)
		}
	}
}

func TestNodesAndManifestGetSettings(t *testing.T) {
	want := map[string]string{"batch": "7", "timeout": "1s"}
	var seen sync.Map
	target := immuneTarget(habits{})
	target.Settings = []harness.Setting{{Name: "batch", Values: []string{"64", "1"}}, {Name: "timeout", Values: []string{"1s", "2s"}}}
	program := target.Program
	target.Program = func(place cluster.Place) cluster.Program {
		return cluster.Program{Run: func(ctx context.Context, e cluster.Env) error {
			seen.Store(place.Node, maps.Equal(place.Settings, want) && maps.Equal(e.Place.Settings, want))
			return program(place).Run(ctx, e)
		}}
	}
	recorded, _, err := harness.Run(t.Context(), harness.Trial{
		Target: target, World: sim.World(), Workload: workloads.Register{}, Nodes: 2, Rate: 20, Duration: time.Second, Dir: t.TempDir(),
		Settings: map[string]string{"batch": "7"}, SyncTime: 3 * time.Millisecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, node := range cluster.Names(2) {
		if right, _ := seen.Load(node); right != true {
			t.Errorf("%s did not get the settings %v", node, want)
		}
	}
	if m := recorded.Manifest; !maps.Equal(m.Settings, want) || m.SyncTime != 3*time.Millisecond {
		t.Errorf("the manifest has the settings %v and the sync time %v", m.Settings, m.SyncTime)
	}
}
