package exits

import (
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// needsOf returns the nodes that a node depends on, directly or through others.
func (w *Watch) needsOf(node cluster.Node) []cluster.Node {
	nodes, found := cluster.Names(len(w.Topology.Roles)), []string{node}
	for i := 0; i < len(found); i++ {
		found = xslices.Distinct(slices.Concat(found, slices.Sorted(maps.Keys(w.Services.After[found[i]]))))
	}
	for i, other := range nodes {
		// The services of a Compose file say what they wait for. Roles say that by their order.
		startsEarlier := i < slices.Index(nodes, node) && len(w.Services.Names) == 0
		isStore := w.Topology.IsDependency(other) && !w.Topology.IsDependency(node)
		if (startsEarlier || isStore || w.Topology.IsDriver(node)) && !w.Topology.Together(node, other) {
			found = append(found, other)
		}
	}
	return xslices.Filter(cluster.Names(cluster.MaxNodes), func(other cluster.Node) bool { return other != node && slices.Contains(found, other) })
}

// supervise applies the restart policy to the node of a crash, and notes that in the event. A panic and a fatal signal are bugs
// whatever else has happened, so the node stays down.
func (w *Watch) supervise(crash *history.Event) {
	node := crash.Nodes[0]
	needs := xslices.Distinct(slices.Concat(w.needsOf(node), w.Supervisor.BootsWith(node)))
	switch {
	case identity.IsAbnormal(crash.Detail, crash.Reason), len(needs) == 0 && w.Topology.IsDependency(node):
	case w.Supervisor.Restart(node, crash.Detail):
		crash.Mode = marks.Restarted
		crash.Needs = xslices.Distinct(slices.Concat(needs, w.ownGroup(node)))
		return
	case w.Supervisor.Exhausted(node):
		crash.Mode = marks.Exhausted
	case len(needs) > 0 && !w.Supervisor.HasPolicy(node):
		crash.Mode, crash.Needs = marks.Unsupervised, needs
	}
	w.Supervisor.Abandon(node)
}

// ownGroup returns a node under test and its peers. A fault of any may make it exit, as when a leader loses its majority.
func (w *Watch) ownGroup(node cluster.Node) []cluster.Node {
	layout := w.Topology
	return layout.Tested(layout.GroupOf(node, w.Members.All()).Nodes)
}

// announceRestart reports a node's first supervised exit. The caller holds w.mu.
func (w *Watch) announceRestart(node cluster.Node, status string) {
	if !slices.Contains(w.announced, node) {
		w.announced = append(w.announced, node)
		w.Logf("%s exited (%s); its restart policy starts it again, and the result counts further exits", node, status)
	}
}

// MayBeAllowed reports whether only the checker can say if an exit was a crash.
func MayBeAllowed(exit history.Event) bool {
	return exit.Mode == marks.Restarted && len(exit.Needs) > 0
}
