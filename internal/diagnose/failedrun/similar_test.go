package failedrun

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

func TestSimilarRunsAreCheckedLikeTheReplay(t *testing.T) {
	r := &Run{Dir: t.TempDir()}
	r.Similar.Trial = []byte(`{"nemesis": "kill"}`)
	if err := runfiles.WriteRun(r.Dir, &history.Run{Manifest: history.Manifest{Seed: 1}}); err != nil {
		t.Fatal(err)
	}
	replay := spec.Trial{Replay: r.Dir, Engine: "porcupine", CheckTime: time.Hour, CheckMemoryMiB: 512}
	if !CanConfirm(replay) {
		t.Error("the checker's options count as a change")
	}
	if CanConfirm(spec.Trial{Replay: r.Dir, Allow: []string{"stale read"}}) {
		t.Error("a weaker claim can confirm a fix")
	}
	for _, got := range []spec.Trial{r.similar(replay, false, 2), r.similar(replay, true, 2), r.control(replay, 2, asControl)} {
		if got.Engine != replay.Engine || got.CheckTime != replay.CheckTime || got.CheckMemoryMiB != replay.CheckMemoryMiB {
			t.Errorf("%v lacks the checker's options", got.Flags())
		}
	}
}

func TestCheckVariesTheWorkloadIfTheHuntDid(t *testing.T) {
	for hunt, want := range map[string][]string{`{}`: {"set", ""}, `{"workload": "set"}`: {"set"}} {
		r := &Run{Similar: fixcheck.Record{Trial: []byte(`{"workload": "set"}`), Hunt: []byte(hunt)}}
		got := xslices.Map(r.huntedLike(spec.Trial{}), func(trial spec.Trial) string { return trial.Workload })
		if !slices.Equal(got, want) {
			t.Errorf("after the hunt %s, the workloads are %q, want %q", hunt, got, want)
		}
	}
}

func TestRunUsesTheCountsOfItsShrunkRun(t *testing.T) {
	parent := t.TempDir()
	for name, record := range map[string]fixcheck.Record{
		"bug": {Shrunk: "../small"}, "moved": {Shrunk: "../gone"}, "small": {Replayed: fixcheck.Tally{Failed: 9, Runs: 9}},
	} {
		dir := filepath.Join(parent, name)
		if err := errors.Join(os.Mkdir(dir, 0o700), runfiles.WriteRun(dir, &history.Run{}), record.Write(dir)); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{"bug": "small", "moved": "moved", "small": "small"} {
		r, err := Open(t.Context(), filepath.Join(parent, name), Options{})
		if err != nil {
			t.Fatal(err)
		}
		counted, replay := r.WithCounts(spec.Trial{Replay: r.Dir, Target: "fixed"})
		if filepath.Base(counted.Dir) != want || replay.Replay != counted.Dir || replay.Target != "fixed" {
			t.Errorf("%s is checked by %s with %+v, want %s", name, counted.Dir, replay, want)
		}
	}
}
