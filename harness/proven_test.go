package harness_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

// interruptLate interrupts a trial of a set that shows each update late, and reports whether its report was written.
func interruptLate(t *testing.T, claim history.Claim, after time.Duration) (dir string, result checker.Result, reported bool) {
	t.Helper()
	dir = t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		s := &lateSystem{visible: delayed(8 * time.Second), began: time.Now(), updates: map[string][]lateUpdate{}}
		trial := harness.Trial{
			Target: (&store{}).target(), Workload: workloads.Set{ReadPercent: 30}, Nodes: 3, Rate: 50, Seed: 1, Dir: dir,
			Quiet: time.Second, Duration: time.Second, Recovery: time.Second,
			Report: func(string) error {
				reported = true
				return nil
			},
		}
		trial.Target.Claim = claim
		trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return lateClient{s, node}, nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), after)
		defer cancel()
		var err error
		if _, result, err = harness.Run(ctx, trial); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("interrupted after %v: got error %v", after, err)
		}
	})
	return dir, result, reported
}

// interruptions are in the warm-up, the faults, the recovery and the settling.
var interruptions = []time.Duration{900 * time.Millisecond, 1500 * time.Millisecond, 2500 * time.Millisecond, 6 * time.Second}

func TestViolationSurvivesAnInterrupt(t *testing.T) {
	for _, after := range interruptions {
		dir, result, reported := interruptLate(t, history.Claim{}, after)
		_, unsaved := os.Stat(filepath.Join(dir, history.ResultFile))
		if result.AsClaimed != checker.NotAsClaimed || !reported || unsaved != nil {
			t.Errorf("after %v: %q, reported %v, result.json: %v", after, result.AsClaimed, reported, unsaved)
		}
	}
}

// Updates that are still on their way are not lost, and an unfinished trial is no pass.
func TestInterruptAloneGivesNoVerdict(t *testing.T) {
	for _, claim := range []history.Claim{{Allow: []string{"stale read"}}, {Guarantees: []string{"converges"}}} {
		for _, after := range interruptions {
			if _, result, reported := interruptLate(t, claim, after); result.Verdict != "" || reported {
				t.Errorf("%+v after %v: %s, reported %v", claim, after, result.Judgement(), reported)
			}
		}
	}
}

func TestFailedTrialDoesNotSettleForLong(t *testing.T) {
	catchesUpSlowly := func(_ cluster.Node, written time.Duration) time.Duration { return 50 * written }
	const soon = 90 * time.Second
	recorded, result := runLate(t, workloads.Set{}, catchesUpSlowly, nil)
	if end := recorded.PhaseBegins(history.Done); result.AsClaimed != checker.NotAsClaimed || hasLoss(result) || end > soon {
		t.Errorf("ended at %v:\n%s", end, harness.Summary(recorded, result))
	}
	recorded, result = runLate(t, workloads.Set{}, catchesUpSlowly, func(trial *harness.Trial) {
		trial.Target.Claim.Allow = []string{"stale read"}
	})
	if end := recorded.PhaseBegins(history.Done); result.AsClaimed == checker.NotAsClaimed || end < soon {
		t.Errorf("with stale reads allowed, it ended at %v:\n%s", end, harness.Summary(recorded, result))
	}
}

func TestTrialEndsWhenMostNodesHaveCrashed(t *testing.T) {
	const duration = 10 * time.Second
	for name, c := range map[string]struct {
		at      time.Duration
		crashed []cluster.Node
		allowed []string
		stops   bool
	}{
		"all, in the warm-up":   {at: 500 * time.Millisecond, crashed: []cluster.Node{"n3", "n1", "n2"}, stops: true},
		"most, in the faults":   {at: 2 * time.Second, crashed: []cluster.Node{"n2", "n1"}, stops: true},
		"most, in the recovery": {at: duration + 1200*time.Millisecond, crashed: []cluster.Node{"n2", "n1"}, stops: true},
		"one":                   {at: 2 * time.Second, crashed: []cluster.Node{"n2"}},
		"allowed":               {at: 2 * time.Second, crashed: []cluster.Node{"n2", "n1"}, allowed: []string{"node crashed"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var nodes *mortal
				s := &store{}
				dead(s, func() *mortal { return nodes })
				recorded, result := run(t, s, func(trial *harness.Trial) {
					trial.Duration, trial.Rate, trial.Target.Claim.Allow = duration, 30, c.allowed
					trial.World = mortalWorld{built: func(built *mortal) {
						nodes = built
						for i, node := range c.crashed {
							time.AfterFunc(c.at+time.Duration(i)*time.Millisecond, func() { built.exit(node, "exit status 1", "Error: no leader\n") })
						}
					}}
				})
				if end := recorded.PhaseBegins(history.Done); c.stops != (end < c.at+1500*time.Millisecond) {
					t.Errorf("the nodes crashed at %v, and the trial ended at %v", c.at, end)
				}
				if first := result.Foremost(recorded.Manifest.Claim)[0]; c.allowed == nil && (first.Anomaly != anomaly.NodeCrashed || first.Node != c.crashed[0]) {
					t.Errorf("the first violation is %v, want the crash of %s", first, c.crashed[0])
				}
			})
		})
	}
}
