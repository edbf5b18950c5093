package harness

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
)

// A catchUpTest finds out whether a node that has lost its disk can have its data again.
type catchUpTest struct {
	sampler *probing.Sampler // nil if the target has no probe
	load    *clientload.Load
	waits   *waits
}

// caughtUp implements [Stage.CaughtUp]. Without applied indices, a node gets as much time as one that lags at the end of the trial.
func (c catchUpTest) caughtUp(node cluster.Node, ago, calm time.Duration) bool {
	samples := c.sampler.Samples()
	if !slices.ContainsFunc(samples, func(s history.Sample) bool { return s.Node == node && s.Applied > 0 }) {
		return calm >= c.waits.limits().CatchUp(true) && c.load.Serves(node, ago)
	}
	margin := 2 * c.sampler.Interval // until the samples show all that the node had stored
	return calm >= margin && probing.Overtook(samples, node, c.load.Recorder.Now()-ago+margin)
}
