package harness_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

// A sluggishClient is slower than the default timeout, and has no compare-and-set.
type sluggishClient struct{ store *storeClient }

const sluggishness = 400 * time.Millisecond

func (c sluggishClient) Close() error { return nil }

func (c sluggishClient) Read(ctx context.Context, key string) (int64, bool, error) {
	time.Sleep(sluggishness)
	return c.store.Read(ctx, key)
}

func (c sluggishClient) Write(ctx context.Context, key string, value int64) error {
	time.Sleep(sluggishness)
	return c.store.Write(ctx, key, value)
}

func TestARunLeavesItsPlanUnchanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &store{}
		trial := harness.Trial{Target: s.target(), Workload: workloads.Register{}, Nodes: 3, Duration: 3 * time.Second, Dir: t.TempDir()}
		trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return sluggishClient{&storeClient{s, node}}, nil
		}
		recorded, before, after, err := harness.RunAndDescribePlan(t.Context(), trial)
		if err != nil {
			t.Fatal(err)
		}
		if recorded.Manifest.Timeout <= sluggishness {
			t.Errorf("the timeout is %v, so the warm-up has not raised it", recorded.Manifest.Timeout)
		}
		if slices.ContainsFunc(recorded.History.Operations, func(o history.Operation) bool { return o.Kind == history.CompareAndSet }) {
			t.Error("the trial has not noticed that the client lacks compare-and-set")
		}
		if before != after {
			t.Errorf("the plan has changed from\n%s\nto\n%s", before, after)
		}
	})
}
