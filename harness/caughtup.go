package harness

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
)

// caughtUp implements [Stage.CaughtUp]. Without applied indices, a node gets as much time as one that lags at the end of the trial.
func (r *run) caughtUp(node cluster.Node, ago, calm time.Duration) bool {
	samples := r.sampler.Samples()
	if !slices.ContainsFunc(samples, func(s history.Sample) bool { return s.Node == node && s.Applied > 0 }) {
		return calm >= r.limits().CatchUp(true) && r.load.Serves(node, ago)
	}
	margin := 2 * r.sampler.Interval // until the samples show all that the node had stored
	return calm >= margin && probing.Overtook(samples, node, r.recorder.Now()-ago+margin)
}
