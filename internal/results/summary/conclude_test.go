package summary

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
)

func TestConfirmedFixListsOnlyWhatNoRunTested(t *testing.T) {
	replay := &history.Run{Manifest: history.Manifest{Version: history.Version}}
	before := fixcheck.Record{Replayed: fixcheck.Tally{Failed: 25, Runs: 25}, Trial: []byte("{}")}
	for _, originRestarts := range []bool{false, true} {
		runner := fixcheck.Runner{Shrunk: true, Run: func(redrawn bool, _ uint64) fixcheck.Outcome {
			durable := checker.Promise{Name: claims.Durable, Status: checker.NotChecked}
			if redrawn && originRestarts {
				durable.Status = checker.Held
			}
			o := fixcheck.OutcomeOf(checker.Result{Verdict: checker.Valid, AsClaimed: checker.AsClaimed, Promises: checker.Promises{durable}}, replay.Manifest, "", nil)
			o.Release = func(bool) {}
			return o
		}}
		s := Of(replay, checker.Result{Verdict: checker.Valid, AsClaimed: checker.AsClaimed})
		s.Conclude(runner.Check(t.Context(), before, fixcheck.MaxRuns, time.Hour), "it has passed", "")
		if listed := slices.Contains(s.NotTested, "whether "+claims.Durable); s.Verdict != Pass || listed == originRestarts {
			t.Errorf("with a restart in the run before shrinking: %v\n%s", originRestarts, s.ForTest())
		}
	}
}
