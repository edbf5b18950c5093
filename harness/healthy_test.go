package harness_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/nemesis"
)

func TestHealthyPhaseWaitsForTheNodesToAgree(t *testing.T) {
	for name, c := range map[string]struct {
		ignored string        // the operations that n1 ignores after its kill
		until   time.Duration // since the trial began
		want    guarantees.Verdict
	}{
		"resyncs slowly":       {"read", 30 * time.Second, guarantees.Holds},
		"never resyncs":        {"read", time.Hour, guarantees.Unknown},
		"keeps dropping write": {"write", time.Hour, guarantees.Broken},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, began := &restartWorld{store: &store{}}, time.Now()
				w.store.around = func(_ context.Context, node, kind string, do func()) error {
					w.store.mu.Lock()
					killed := w.kills > 0
					w.store.mu.Unlock()
					if !killed || node != "n1" || kind != c.ignored || time.Since(began) > c.until {
						do()
					}
					return nil
				}
				recorded, result := run(t, w.store, func(trial *harness.Trial) {
					trial.World, trial.Nemesis, trial.Rate = w, nemesis.Kills("n1"), 100
					trial.Target.Claim.Guarantees = []string{history.LinearizableWhenHealthy}
				})
				if g := result.Guarantees[0]; g.Verdict != c.want || recorded.PhaseBegins(history.Healthy) == history.Never {
					t.Errorf("%+v, want %s:\n%s", g, c.want, described(recorded, result))
				}
			})
		})
	}
}

func TestHealthyPhaseWaitsForASuspendedFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &restartWorld{store: &store{}}
		recorded, _ := run(t, w.store, func(trial *harness.Trial) {
			trial.World, trial.Nemesis, trial.Rate = w, nemesis.Clocks("n1"), 100
			trial.Target.Claim.Guarantees = []string{history.LinearizableWhenHealthy}
		})
		healed := history.Never
		for _, e := range recorded.Events {
			if e.Type == history.Heal {
				healed = e.Time
			}
		}
		if begin := recorded.PhaseBegins(history.Healthy); begin == history.Never || begin-healed < 10*time.Second {
			t.Errorf("the last fault ended at %v, and the healthy phase began at %v", healed, begin)
		}
	})
}
