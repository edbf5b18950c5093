package harness_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// attemptsChanges is a nemesis that attempts each change: a node's removal, or a join for "".
type attemptsChanges struct {
	oneJoins
	leaving []cluster.Node
	refused *[]bool
}

func (n attemptsChanges) Play(ctx context.Context, stage harness.Stage) error {
	for _, node := range n.leaving {
		_, _, err := stage.Attempt(ctx, node)
		*n.refused = append(*n.refused, errors.Is(err, errors.ErrUnsupported))
	}
	return nil
}

func probeAtIndexOne(context.Context, cluster.Cluster, cluster.Node) (harness.NodeState, error) {
	return harness.NodeState{Applied: 1}, nil
}

func TestMemberViews(t *testing.T) {
	three, four := cluster.Names(3), cluster.Names(4)
	for name, test := range map[string]struct {
		// n2 returns n2's list, given the correct one.
		n2        func(correct []cluster.Node, elapsed time.Duration) ([]cluster.Node, error)
		firstFail bool // the first request to join fails
		noProbe   bool
		want      anomaly.Name
	}{
		"other order": {n2: func(correct []cluster.Node, _ time.Duration) ([]cluster.Node, error) {
			return slices.Concat(correct[1:], correct[:1]), nil
		}, firstFail: true},
		"late": {n2: func(correct []cluster.Node, elapsed time.Duration) ([]cluster.Node, error) {
			if elapsed < 8*time.Second {
				return three, nil
			}
			return correct, nil
		}},
		"no answer":           {n2: func([]cluster.Node, time.Duration) ([]cluster.Node, error) { return nil, errors.New("no") }},
		"stale":               {n2: func([]cluster.Node, time.Duration) ([]cluster.Node, error) { return three, nil }, want: anomaly.MembersDiffer},
		"stale without probe": {n2: func([]cluster.Node, time.Duration) ([]cluster.Node, error) { return three, nil }, noProbe: true},
		"keeps a failed join": {n2: func([]cluster.Node, time.Duration) ([]cluster.Node, error) { return four, nil }, firstFail: true, want: anomaly.MembersDiffer},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				var requests atomic.Int32
				var joined atomic.Bool
				run, result := run(t, &store{}, func(trial *harness.Trial) {
					trial.Nemesis = attemptsChanges{leaving: []cluster.Node{""}, refused: new([]bool)}
					trial.Rate, trial.Duration, trial.Timeouts.Recovery = 30, time.Second, 10*time.Second
					if !test.noProbe {
						trial.Target.Probe.Read = probeAtIndexOne
					}
					trial.Target.Join = func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
						if requests.Add(1) == 1 && test.firstFail {
							return errors.New("not the leader")
						}
						joined.Store(true)
						return c.Start(ctx, node)
					}
					trial.Target.Leave = trial.Target.Join
					trial.Target.Members = func(_ context.Context, _ cluster.Cluster, node cluster.Node) ([]cluster.Node, error) {
						correct := three
						if joined.Load() {
							correct = four
						}
						if node == "n2" {
							return test.n2(correct, time.Since(began))
						}
						return correct, nil
					}
				})
				wantOutcome(t, result, test.want, "")
				if got := run.Members(history.Never); !slices.Equal(got, four) {
					t.Errorf("the final members are %v, want %v", got, four)
				}
			})
		})
	}
}

func TestAttemptsAreLimitedAndRepeatedAfterHealing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var refused []bool
		began := time.Now()
		var early atomic.Int32
		request := func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			if time.Since(began) < 20*time.Second {
				early.Add(1)
				return errors.New("not the leader")
			}
			return c.Start(ctx, node)
		}
		run, _ := run(t, &store{}, func(trial *harness.Trial) {
			// n1 is asked once; n2 would leave one member; a third unknown outcome is too many.
			trial.Nemesis = attemptsChanges{leaving: []cluster.Node{"n1", "n1", "n2", "", ""}, refused: &refused}
			trial.Rate, trial.Duration = 10, 25*time.Second
			trial.Target.Join, trial.Target.Leave = request, request
			trial.Target.Members = func(context.Context, cluster.Cluster, cluster.Node) ([]cluster.Node, error) { return nil, nil }
		})
		if want := []bool{false, true, true, false, true}; !slices.Equal(refused, want) || early.Load() != 2 {
			t.Errorf("refused %v with %d requests, want %v with 2", refused, early.Load(), want)
		}
		if got, want := run.Members(history.Never), []string{"n2", "n3", "n4"}; !slices.Equal(got, want) {
			t.Errorf("the final members are %v, want %v", got, want)
		}
	})
}
