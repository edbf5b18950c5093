package spec

import (
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

type registerClient struct{ workloads.RegisterClient }

func (registerClient) Close() error { return nil }

var store = harness.Target{
	Name: "store", Settings: []harness.Setting{{Name: "batch", Values: []string{"8", "1"}}, {Name: "cache", Values: []string{"on", "off"}}},
	Open: func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) {
		return registerClient{}, nil
	},
}

func catalogOf(target harness.Target) Catalog {
	return Catalog{Program: "rashomon", Target: func(string) (harness.Target, error) { return target, nil }}
}

func TestRepeatCommandHasTheChosenTiming(t *testing.T) {
	trial, err := catalogOf(store).Resolve(t.Context(), Trial{Target: "store", Nodes: 3, Quiet: time.Second, Seed: 7})
	if err != nil {
		t.Fatal(err)
	}
	for want, timing := range map[string]caller.Timing{
		"rashomon run store --nodes 3 --warmup 1s --seed 7": {},
		"rashomon run store --interval 1.5s --nodes 3 --rate 600 --warmup 1s --timeout 250ms --seed 7": {
			Timeout: 250 * time.Millisecond, Rate: 600, Paced: true,
		},
		"rashomon run store --waits heal1=17.2s,inject2=800ms --nodes 3 --warmup 4s --seed 7": {
			Quiet: 4 * time.Second, Paced: true,
			Waits: []history.Wait{{Fault: 1, Heal: true, Length: 17200 * time.Millisecond}, {Fault: 2, Length: 800 * time.Millisecond}},
		},
	} {
		if got := caller.Of(&trial).Repeat(timing); got != want {
			t.Errorf(" got %s\nwant %s", got, want)
		}
	}
}

func TestJSONAndCommand(t *testing.T) {
	trial := Trial{
		Target: "store", Nemesis: `kill@log:"a b"`, Consent: "staging", Rate: -1, Waits: []history.Wait{{Fault: 2, Length: time.Second}},
		Settings: map[string]string{"cache": "off", "batch": "1"}, FailFast: true, Allow: []string{"stale read"}, Seed: 1 << 63,
	}
	encoded, err := json.Marshal(trial)
	var decoded Trial
	if err := errors.Join(err, json.Unmarshal(encoded, &decoded)); err != nil || !reflect.DeepEqual(decoded, trial) {
		t.Errorf("got %+v, %v", decoded, err)
	}
	want := `x run store --nemesis 'kill@log:"a b"' --waits inject2=1s --rate -1 --set batch=1 --set cache=off --fail-fast --allow 'stale read' --seed 9223372036854775808`
	if got := trial.Command("x"); got != want {
		t.Errorf(" got %s\nwant %s", got, want)
	}
}

func TestTargetDefaultsFillWhatIsNotSet(t *testing.T) {
	target := store
	target.Defaults = harness.Defaults{Nodes: 4, Rate: 20, Nemesis: "kill"}
	trial, err := catalogOf(target).Resolve(t.Context(), Trial{Target: "store", Rate: 50})
	if err != nil || trial.Nodes != 4 || trial.Rate != 50 || trial.Nemesis.Name() != "kill" || trial.Seed == 0 || trial.World.Name() != "process" {
		t.Errorf("got %+v, %v", trial, err)
	}
}

func TestApplyKeepsWhatIsNotSet(t *testing.T) {
	base := harness.Trial{Target: store, Workload: workloads.Register{}, Nemesis: nemesis.Kills(), Nodes: 3, Rate: 10, Settings: map[string]string{"batch": "1"}}
	trial, err := Catalog{}.Apply(t.Context(), Trial{Interval: time.Second, Rate: 50, Settings: map[string]string{"cache": "off"}}, base)
	if err != nil {
		t.Fatal(err)
	}
	schedule := trial.Nemesis.(nemesis.Schedule)
	if schedule.Name() != "kill" || schedule.Interval != time.Second || trial.Nodes != 3 || trial.Rate != 50 || len(trial.Settings) != 2 || len(base.Settings) != 1 {
		t.Errorf("got %+v", trial)
	}
}

func TestInvalidTrials(t *testing.T) {
	for want, trial := range map[string]Trial{
		"does not support the set workload": {Workload: "set"},
		`unknown workload "x"`:              {Workload: "x"},
		`unknown fault "x"`:                 {Nemesis: "x"},
		`unknown world "x"`:                 {World: "x"},
		`unknown anomaly "x"`:               {Allow: []string{"x"}},
		`unknown setting "x"`:               {Settings: map[string]string{"x": "1"}},
		"--replay needs a run directory":    {Replay: "missing"},
		"cannot be combined":                {Interval: time.Second, Waits: []history.Wait{{Fault: 1, Length: 1}}},
	} {
		trial.Target = "store"
		if _, err := catalogOf(store).Resolve(t.Context(), trial); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
