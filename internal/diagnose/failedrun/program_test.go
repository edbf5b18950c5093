package failedrun

import (
	"reflect"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/project"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
)

func TestOldRunsNameTheirTestInTheCommand(t *testing.T) {
	want := caller.Call{
		Name: "TestStore/v1.2_(it's)", Flags: []string{"-bug=x y"},
		Test: project.Test{Package: "example.com/kv", Call: 2, Tags: "a,b"},
	}
	const command = `RASHOMON_TRIAL='{"check":2,"seed":7}' go test example.com/kv -run '^TestStore$/^v1\.2_\(it'\''s\)$' -tags a,b -args '-bug=x y'`
	if got, ok := (&Run{Manifest: history.Manifest{Command: command}}).Test(); !ok || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, ok, want)
	}
	for _, other := range []string{"", "rashomon run raft --seed 1 --nodes 3", "RASHOMON_TRIAL={} go test"} {
		if got, ok := (&Run{Manifest: history.Manifest{Command: other}}).Test(); ok {
			t.Errorf("%q: got %+v", other, got)
		}
	}
}
