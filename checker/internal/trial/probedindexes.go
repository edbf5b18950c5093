package trial

import (
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// checkIndexes looks for nodes that never had an applied index, although the probe has marked that of others. Such a node may
// be an arbiter, or a replica that is stuck. It counts as a replica if others of its role and group have an index.
func (c *probeCheck) checkIndexes() {
	type replicaSet struct{ role, group string }
	roles, marked := c.run.Manifest.Roles, map[replicaSet]bool{}
	setOf, hasIndex := map[string]replicaSet{}, map[string]bool{}
	for _, s := range c.samples {
		set := replicaSet{roles[s.Node], s.Group}
		setOf[s.Node] = set
		marked[set] = marked[set] || s.HasApplied
	}
	for _, s := range c.run.Probes.Samples {
		hasIndex[s.Node] = hasIndex[s.Node] || s.HasApplied || s.Applied > 0
	}
	if !slices.ContainsFunc(c.run.Probes.Samples, func(s history.Sample) bool { return s.HasApplied }) {
		return
	}
	for _, node := range slices.Sorted(maps.Keys(hasIndex)) {
		if hasIndex[node] {
			continue
		}
		text := fmt.Sprintf("The probe never reported an applied index for %s, so it is unknown whether that node caught up.", node)
		if marked[setOf[node]] && c.run.Manifest.Defaults.Has(defaults.Tested) {
			c.Gaps = append(c.Gaps, text+" If it is an arbiter, let the probe give it a group of its own, as in group=arbiter.")
		} else {
			c.Notes = append(c.Notes, text)
		}
	}
}
