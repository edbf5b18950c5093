package hunting

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

const seedFile = "seed.json"

func TestSeedFileVersions(t *testing.T) {
	start := worker.StartDir
	t.Cleanup(func() { worker.StartDir = start })
	worker.StartDir = t.TempDir()
	want := spec.Trial{Nemesis: "kill", Seed: 7}
	call := &checkCall{t: t, id: caller.Call{Name: "TestStore"}}
	dir, err := call.save(Finding{Example: Example{Trial: want}})
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, seedFile)
	written, err := os.ReadFile(path)
	if err != nil || !strings.Contains(string(written), `"version": 1`) {
		t.Fatalf("saved %s, %v; want version 1", written, err)
	}
	for text, wantErr := range map[string]error{
		string(written):                 nil,
		`{"nemesis":"kill","seed":7}`:   nil,
		`{"version":2,"seed":{"id":7}}`: fileversion.ErrNewer,
	} {
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
		var trials []spec.Trial
		saved, err := failedrun.Open(t.Context(), dir, failedrun.Options{})
		if err == nil {
			trials = saved.Replays()
		}
		if !errors.Is(err, wantErr) || err == nil && !reflect.DeepEqual(trials, []spec.Trial{want}) {
			t.Errorf("%s: got %+v, %v; want error %v", text, trials, err, wantErr)
		}
	}
}
