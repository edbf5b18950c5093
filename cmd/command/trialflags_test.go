package command

import (
	"reflect"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/spec"
)

func TestEverySettingHasAFlag(t *testing.T) {
	want := spec.Trial{
		Nodes: 3, ValueSize: 64, Engine: "porcupine", CheckMemoryMiB: 512, FailFast: true, Settings: map[string]string{"a": "b"},
		Waits: []history.Wait{{Fault: 1, Length: time.Second}}, Allow: []string{"stale read"}, Forbid: []string{"lost commit"},
	}
	for field, value := range reflect.ValueOf(&want).Elem().Fields() {
		switch {
		case !value.IsZero():
		case value.Kind() == reflect.String:
			value.SetString(field.Name)
		default:
			value.Set(reflect.ValueOf(field.Index[0]).Convert(field.Type))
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
