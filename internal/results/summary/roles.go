package summary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// addRoles lists the nodes of each role, as in "db: n1 (dependency); api: n2 n3".
func (s *Summary) addRoles(m history.Manifest) {
	if len(m.Roles) == 0 {
		return
	}
	t := topology.Of(m)
	roles := xslices.Distinct(xslices.Map(m.Nodes, func(node string) string { return m.Roles[node] }))
	s.Add("roles", strings.Join(xslices.Map(roles, func(role string) string {
		text := role + ": " + strings.Join(t.With(role, m.Nodes), " ")
		if slices.Contains(t.Dependencies, role) {
			text += " (dependency)"
		}
		return text
	}), "; "))
}

// addRestarts counts the exits after which a restart policy has started a node again.
func (s *Summary) addRestarts(run *history.Run) {
	counts := xslices.FilterMap(run.Nodes(), func(node string) (string, bool) {
		exits := xslices.Count(run.Events, func(e history.Event) bool {
			return e.Type == history.Crash && e.Mode == marks.Restarted && slices.Contains(e.Nodes, node)
		})
		return node + " " + plural.Count(exits, "time"), exits > 0
	})
	if len(counts) > 0 {
		s.Add("restarted", plural.And(counts)+", by the restart policy")
	}
}

// persistenceAdvice returns a hint if a dependency may have forgotten its data in a restart, or "". That is so if the
// witness has operations from before and after one, and no replay has ruled it out.
func persistenceAdvice(run *history.Run, v anomaly.Violation) string {
	t := topology.Of(run.Manifest)
	var first, last time.Duration = history.Never, 0
	for _, o := range v.Witness {
		first, last = min(first, o.Invoke), max(last, o.Invoke)
	}
	replayed, known := cause.Read(run.Dir).Find(v)
	for _, f := range incident.Until(run.Events, last) {
		if known && !slices.Contains(replayed.Faults, f.Fault) {
			continue
		}
		restarted := marks.RowOf(f.Of()).Restarts() && slices.ContainsFunc(f.Nodes, t.IsDependency)
		if restarted && first < f.End && f.End < last {
			return fmt.Sprintf("The dependency %s restarted at %s, between these operations. "+
				"If it stores this data, check that it persists it in the node's data directory or a volume.",
				cmp.Or(f.Role, f.Nodes[0]), incident.Seconds(f.Begin))
		}
	}
	return ""
}
