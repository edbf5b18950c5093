package command

import (
	"reflect"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

func TestEverySettingHasAFlag(t *testing.T) {
	want := spec.Trial{
		Target: "raft", Consent: "staging",
		Nodes: 3, ValueSize: 64, Engine: "porcupine", CheckMemoryMiB: 512, FailFast: true, Settings: map[string]string{"a": "b"},
		Waits: []history.Wait{{Fault: 1, Length: time.Second}}, Allow: []string{"stale read"}, Forbid: []string{"lost commit"},
	}
	for i, field := range want.Fields() {
		switch value := reflect.ValueOf(field.Pointer).Elem(); {
		case field.IsSet():
		case value.Kind() == reflect.String:
			value.SetString(field.Flag)
		default:
			value.Set(reflect.ValueOf(i + 1).Convert(value.Type()))
		}
	}
	var flags trialFlags
	command := new(cobra.Command)
	flags.register(command, time.Second)
	flags.exceptions.register(command)
	if err := command.ParseFlags(append(want.Flags(), "--consent", want.Consent)); err != nil {
		t.Fatal(err)
	}
	got, err := flags.spec(command, want.Target)
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("error %v, difference:\n%s", err, diff)
	}
}
