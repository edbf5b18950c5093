package spec_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// everyField is a trial as release 0.8.0 saved it.
const everyField = `{
	"target": "raft", "workload": "set", "nemesis": "kill", "replay": "run", "interval_ns": 1, "world": "sim", "consent": "staging",
	"waits": [{"Fault": 1, "Heal": true, "Length": 24}], "nodes": 2, "concurrency": 3, "rate": 4, "operations": 5, "deletes": 6,
	"warmup_ns": 7, "duration_ns": 8, "recovery_ns": 9, "timeout_ns": 10, "value_size": 11,
	"engine": "porcupine", "check_time_ns": 12, "check_memory_mib": 13,
	"failover_timeout_ns": 14, "leader_timeout_ns": 15, "membership_timeout_ns": 16, "settle_timeout_ns": 17,
	"ready_timeout_ns": 18, "recovery_timeout_ns": 19, "start_timeout_ns": 20,
	"settings": {"a": "b"}, "sync_time_ns": 21, "age": 22,
	"fail_fast": true, "allow": ["stale read"], "forbid": ["lost commit"], "seed": 23
}`

func decode[T any](t *testing.T, text []byte) (value T) {
	t.Helper()
	if err := json.Unmarshal(text, &value); err != nil {
		t.Fatal(err)
	}
	return value
}

// leaves returns the fields of a struct and of the structs in it, by name.
func leaves(of reflect.Value, prefix string, all map[string]reflect.Value) map[string]reflect.Value {
	for field, value := range of.Fields() {
		if value.Kind() == reflect.Struct {
			leaves(value, prefix+field.Name+".", all)
		} else {
			all[prefix+field.Name] = value
		}
	}
	return all
}

// A new field fails this test until it has a flag, is merged, and is listed in everyField.
func TestNoFieldIsDropped(t *testing.T) {
	all := decode[spec.Trial](t, []byte(everyField))
	fields := leaves(reflect.ValueOf(all), "", map[string]reflect.Value{})
	for name, value := range fields {
		if value.IsZero() {
			t.Errorf("%s was not read", name)
		}
	}
	const withoutFlag = 2 // the target and the consent
	if got := len(all.Fields()); got != len(fields)-withoutFlag {
		t.Errorf("%d of %d fields have a flag", got, len(fields))
	}
	for name, merged := range map[string]spec.Trial{"default": spec.Trial{}.Or(all), "own": all.Or(spec.Trial{})} {
		if diff := cmp.Diff(all, merged); diff != "" {
			t.Errorf("Or drops a %s value:\n%s", name, diff)
		}
	}
	var trial harness.Trial
	all.Override(&trial)
	names := spec.Trial{
		Target: all.Target, Workload: all.Workload, Nemesis: all.Nemesis, Replay: all.Replay, Interval: all.Interval,
		World: all.World, Consent: all.Consent, Allow: all.Allow, Forbid: all.Forbid,
	}
	if diff := cmp.Diff(all, spec.Of(trial).Or(names)); diff != "" {
		t.Errorf("a harness.Trial drops a value:\n%s", diff)
	}
}

func TestSavedTrialKeepsItsKeys(t *testing.T) {
	text, err := json.Marshal(decode[spec.Trial](t, []byte(everyField)))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(decode[any](t, []byte(everyField)), decode[any](t, text)); diff != "" {
		t.Error(diff)
	}
}

func TestChangesOfAReplay(t *testing.T) {
	for want, replay := range map[spec.Changes]spec.Trial{
		{}:             {Nemesis: "kill", CheckTime: 1, Engine: "porcupine", Settings: map[string]string{}},
		{Target: true}: {Target: "fixed"},
		{Claim: true}:  {Allow: []string{"stale read"}},
		{Run: true}:    {Timeouts: harness.Timeouts{Settle: 2}},
	} {
		if got := replay.ChangesFrom(spec.Trial{}); got != want {
			t.Errorf("%+v: got %+v, want %+v", replay, got, want)
		}
	}
}
