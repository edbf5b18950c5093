package settings_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/execution/settings"
)

// distinct returns a different value for each setting.
func distinct() settings.Values {
	v := settings.Values{
		Waits: []history.Wait{{Fault: 1, Length: 2}}, Settings: map[string]string{"a": "b"},
		FailFast: true, Allow: []string{"allowed"}, Forbid: []string{"forbidden"},
	}
	for field, value := range reflect.ValueOf(&v).Elem().Fields() {
		if value.Kind() == reflect.String {
			value.SetString(field.Name)
		} else if value.IsZero() {
			value.Set(reflect.ValueOf(field.Index[0]).Convert(field.Type))
		}
	}
	return v
}

// unset returns the exported fields that are zero, including those of structs that are partly set.
func unset(holder any) (names []string) {
	for field, value := range reflect.ValueOf(holder).Fields() {
		switch {
		case !field.IsExported():
		case value.IsZero():
			names = append(names, field.Name)
		case value.Kind() == reflect.Struct:
			names = append(names, unset(value.Interface())...)
		}
	}
	return names
}

// A new field fails this test until Values carries it, or it is listed here.
func TestNoFieldIsDropped(t *testing.T) {
	var trial harness.Trial
	var defaults harness.Defaults
	var manifest history.Manifest
	var request history.Request
	all := distinct()
	settings.Copy(settings.InTrial(&trial), &all)
	settings.Copy(settings.InDefaults(&defaults), &all)
	settings.Copy(settings.InManifest(&manifest), settings.InTrial(&trial))
	settings.Copy(settings.InRequest(&request), &all)
	ofTrial := settings.Of(settings.InTrial(&trial))
	recorded := settings.Of(settings.InManifest(&manifest))
	settings.Fill(&recorded, settings.InRequest(&request))

	const resolved = "Target Workload Nemesis Replay World Consent Allow Forbid " // by package spec
	const onlyInGo = "Witness Drawing ReadOnly Unknown "                          // of checker.Options
	for _, c := range []struct {
		name   string
		value  any
		holder settings.Holder
		unset  string
	}{
		{"a trial", trial, settings.InTrial(&trial), onlyInGo + "Target Workload Nemesis World Fallback WorkloadFile ReplayOf Dir Progress Command Repeat Report Pack"},
		{"the defaults", defaults, settings.InDefaults(&defaults), ""},
		{"a request", request, settings.InRequest(&request), "Build Order NoNemesis Events"},
		{"the settings of a trial", ofTrial, &ofTrial, resolved + "Interval"},
		{"the settings of a run", recorded, &recorded, resolved + "CheckTime CheckMemoryMiB"},
	} {
		got, want := unset(c.value), strings.Fields(c.unset)
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("%s: unset fields are %v, want %v", c.name, got, want)
		}
		back := distinct()
		settings.Override(&back, c.holder)
		if diff := cmp.Diff(distinct(), back); diff != "" {
			t.Errorf("%s: values have changed:\n%s", c.name, diff)
		}
	}
}

func TestValuesReadsTheJSONOfATrial(t *testing.T) {
	text, err := json.Marshal(spec.Trial(distinct()))
	if err != nil {
		t.Fatal(err)
	}
	var got settings.Values
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(distinct(), got); diff != "" {
		t.Error(diff)
	}
}

func TestOtherRepresentations(t *testing.T) {
	var trial harness.Trial
	var m history.Manifest
	settings.Copy(settings.InTrial(&trial), &settings.Values{Nodes: 2, Rate: -1, CheckMemoryMiB: 1})
	settings.Copy(settings.InManifest(&m), settings.InTrial(&trial))
	got := fmt.Sprint(m.Nodes, m.RatePerSecond, settings.Of(settings.InManifest(&m)).Rate, trial.Options.Budget.MemoryBytes)
	if want := "[n1 n2] 0 -1 1048576"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCompare(t *testing.T) {
	for want, replay := range map[settings.Changes]settings.Values{
		{}:             {Nemesis: "kill", CheckTime: 1, Engine: "porcupine", Settings: map[string]string{}},
		{Target: true}: {Target: "fixed"},
		{Claim: true}:  {Allow: []string{"stale read"}},
		{Run: true}:    {Seed: 2},
	} {
		if got := settings.Compare(replay, settings.Values{}); got != want {
			t.Errorf("%+v: got %+v, want %+v", replay, got, want)
		}
	}
}
