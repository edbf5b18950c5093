package harness_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

func n2Lags(by time.Duration) func(cluster.Node, time.Duration) time.Duration {
	return func(node cluster.Node, written time.Duration) time.Duration {
		if node == "n2" {
			return written + by
		}
		return written
	}
}

func TestTrialOutlastsABound(t *testing.T) {
	const stale, converges = "stale by at most 40s", "converges within 40s"
	byDefault := func(trial *harness.Trial) { trial.Duration = 0 }
	fixed := func(*harness.Trial) {}
	limited := func(trial *harness.Trial) { trial.Timeouts.Settle = time.Second }
	for _, c := range []struct {
		name, guarantee string
		visible         func(cluster.Node, time.Duration) time.Duration
		timing          func(*harness.Trial)
		status          checker.PromiseStatus
		want            checker.Conformance
	}{
		{"prompt", stale, delayed(0), byDefault, checker.Held, checker.AsClaimed},
		{"prompt", converges, delayed(0), byDefault, checker.Held, checker.AsClaimed},
		{"prompt, with fixed timing", stale, delayed(0), fixed, checker.NotChecked, checker.AsClaimed},
		{"prompt, with fixed timing", converges, delayed(0), fixed, checker.NotChecked, checker.AsClaimed},
		{"just in time", stale, delayed(38 * time.Second), byDefault, checker.Held, checker.AsClaimed},
		{"just in time", converges, n2Lags(38 * time.Second), byDefault, checker.Held, checker.AsClaimed},
		{"too late", stale, delayed(50 * time.Second), fixed, checker.Broken, checker.NotAsClaimed},
		{"too late", converges, n2Lags(50 * time.Second), fixed, checker.Broken, checker.NotAsClaimed},
		{"not waited for", stale, dropsTheLastSecond, limited, checker.NotChecked, checker.Undecided},
		{"not waited for", converges, n2Lags(50 * time.Second), limited, checker.NotChecked, checker.Undecided},
		{"beyond the limit", "stale by at most 2h", delayed(0), byDefault, checker.NotChecked, checker.AsClaimed},
	} {
		recorded, result := runLate(t, workloads.Counter{}, c.visible, func(trial *harness.Trial) {
			trial.Target.Claim, trial.Rate = history.Claim{Guarantees: []string{c.guarantee}}, 20
			c.timing(trial)
		})
		if got := result.Promises[0].Status; got != c.status || result.AsClaimed != c.want {
			t.Errorf("%s, under %q: got %s, want %s and %s:\n%s", c.name, c.guarantee, got, c.status, c.want, harness.Summary(recorded, result))
		}
	}
}

func TestWarmUpThatEndsEarlyIsNotOutlasted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recorded, result := run(t, &store{}, func(trial *harness.Trial) {
			trial.Operations, trial.Quiet, trial.Duration = 200, time.Hour, 0
		})
		if began := recorded.PhaseBegins(history.Final); began > time.Minute || result.AsClaimed != checker.AsClaimed {
			t.Errorf("the final reads began at %v:\n%s", began, harness.Summary(recorded, result))
		}
	})
}

// A writesOnN1 client is refused updates by the other nodes, so that a search for the leader leaves those.
type writesOnN1 struct{ lateClient }

func (c writesOnN1) Write(ctx context.Context, key string, value int64) error {
	if c.node != "n1" {
		return errNotLeader
	}
	return c.lateClient.Write(ctx, key, value)
}

func TestEveryNodeIsAskedBeforeAWriteIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &lateSystem{began: time.Now(), updates: map[string][]lateUpdate{}}
		s.visible = func(node cluster.Node, written time.Duration) time.Duration {
			if node != "n2" && time.Since(s.began) > lateLoad-time.Second/2 {
				return history.Never
			}
			return written
		}
		recorded, result := run(t, &store{}, func(trial *harness.Trial) {
			trial.Rate, trial.Duration, trial.Target.LeaderOnly = 100, time.Second, true
			trial.Target.Lacks = []history.Kind{history.CompareAndSet}
			trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
				return writesOnN1{lateClient{s, node}}, nil
			}
		})
		if hasLoss(result) || result.Diverged["n1"] == 0 {
			t.Errorf("n2 has every write, and n1 none:\n%s", harness.Summary(recorded, result))
		}
	})
}

func TestFinalRestartExcusesNoLoss(t *testing.T) {
	for duration, want := range map[time.Duration]checker.Conformance{0: checker.NotAsClaimed, harness.DefaultDuration: checker.AsClaimed} {
		synctest.Test(t, func(t *testing.T) {
			w := &restartWorld{store: &store{}, lost: func(key string) bool { return strings.HasPrefix(key, "k10.") }} // the last keys
			recorded, result := run(t, w.store, func(trial *harness.Trial) {
				brief(trial)
				trial.World, trial.Nemesis, trial.Duration = w, killsAll{}, duration
				trial.Target.Claim = history.Claim{Guarantees: []string{"loses at most 5s"}}
			})
			expectOutcome(t, recorded, result, want, "lost")
		})
	}
}
