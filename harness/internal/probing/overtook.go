package probing

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Overtook reports whether, after the given time, the node has applied all that any node of its group had applied by then.
func Overtook(samples []history.Sample, node string, at time.Duration) bool {
	goals := map[string]uint64{}
	for _, s := range samples {
		if s.Time <= at {
			goals[s.Group] = max(goals[s.Group], s.Applied)
		}
	}
	return slices.ContainsFunc(samples, func(s history.Sample) bool {
		return s.Node == node && s.Time > at && s.Applied >= max(goals[s.Group], 1)
	})
}
