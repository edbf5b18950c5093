package failedrun

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/spec"
)

func TestSimilarRunsAreCheckedLikeTheReplay(t *testing.T) {
	r := &Run{Dir: t.TempDir()}
	r.Similar.Trial = []byte(`{"nemesis": "kill"}`)
	if err := history.WriteRun(r.Dir, &history.Run{Manifest: history.Manifest{Seed: 1}}); err != nil {
		t.Fatal(err)
	}
	replay := spec.Trial{Replay: r.Dir, Engine: "porcupine", CheckTime: time.Hour, CheckMemoryMiB: 512}
	if !CanConfirm(replay) {
		t.Error("the checker's options count as a change")
	}
	if CanConfirm(spec.Trial{Replay: r.Dir, Allow: []string{"stale read"}}) {
		t.Error("a weaker claim can confirm a fix")
	}
	for _, got := range []spec.Trial{r.similar(replay, false, 2), r.similar(replay, true, 2), r.control(replay, 2)} {
		if got.Engine != replay.Engine || got.CheckTime != replay.CheckTime || got.CheckMemoryMiB != replay.CheckMemoryMiB {
			t.Errorf("%v lacks the checker's options", got.Flags())
		}
	}
}
