package command

import (
	"reflect"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
)

func TestHuntCheckOf(t *testing.T) {
	want := worker.TestOptions{Dir: "example.com/kv", Name: "TestStore/v1.2_(it's)", Call: 2, Build: []string{"-tags", "a,b"}, Flags: []string{"-bug=x y"}}
	command := "RASHOMON_TRIAL=" + shellwords.Join([]string{
		`{"check":2,"seed":7}`, "go", "test", want.Dir, "-run", worker.TestPattern(want.Name), "-tags", "a,b", "-args", "-bug=x y",
	})
	if got, ok := huntCheckOf(history.Manifest{Command: command}); !ok || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, ok, want)
	}
	for _, other := range []string{"", "rashomon run raft --seed 1 --nodes 3", "RASHOMON_TRIAL={} go test", "RASHOMON_TRIAL={} go test -exec=x -run y"} {
		if got, ok := huntCheckOf(history.Manifest{Command: other}); ok {
			t.Errorf("%q: got %+v", other, got)
		}
	}
}
