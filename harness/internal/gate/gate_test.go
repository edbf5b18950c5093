package gate

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
)

type countedPower struct {
	cluster.Cluster
	cuts atomic.Int32
}

func (c *countedPower) CutPower(context.Context, cluster.Node) error {
	c.cuts.Add(1)
	return nil
}

func TestCutPowerWaitsAtTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		world := new(countedPower)
		members := &membership.Cluster{Cluster: world}
		g := New(members, members)
		cutter, _ := cluster.As[powerCutter](g)
		g.Freeze()
		go cutter.CutPower(t.Context(), "n1")
		synctest.Wait()
		frozen := world.cuts.Load()
		g.Thaw()
		synctest.Wait()
		if thawed := world.cuts.Load(); frozen != 0 || thawed != 1 {
			t.Errorf("the power was cut %d times while frozen and %d times in all, want 0 and 1", frozen, thawed)
		}
	})
}
