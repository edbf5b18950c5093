package harness_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// swapsOne is a nemesis that adds a node and removes n1 at the same time.
type swapsOne struct{ oneJoins }

func (swapsOne) Play(ctx context.Context, stage harness.Stage) error {
	if _, err := stage.Change(ctx, 0, []cluster.Node{"n1", "n1"}); !errors.Is(err, errors.ErrUnsupported) {
		return errors.New("a node was removed twice")
	}
	_, err := stage.Change(ctx, 1, []cluster.Node{"n1"})
	return err
}

// Join and Leave each succeed only while the other is running.
func TestChangeOverlapsJoinAndLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		meet := make(chan struct{})
		run, _ := run(t, &store{}, func(trial *harness.Trial) {
			trial.Nemesis, trial.Duration = swapsOne{}, time.Second
			trial.Target.Join = func(ctx context.Context, _ cluster.Cluster, _ cluster.Node) error {
				select {
				case meet <- struct{}{}:
				case <-meet:
				case <-ctx.Done():
				}
				return ctx.Err()
			}
			trial.Target.Leave = trial.Target.Join
			trial.Target.Members = func(context.Context, cluster.Cluster, cluster.Node) ([]cluster.Node, error) { return nil, nil }
		})
		if got, want := run.Members(history.Never), []string{"n2", "n3", "n4"}; !slices.Equal(got, want) {
			t.Errorf("the members are %v, want %v", got, want)
		}
	})
}
