package harness

import (
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/supervise"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// needsOf returns the nodes that a node depends on, directly or through others.
func (t *trialPlan) needsOf(node cluster.Node) []cluster.Node {
	nodes, found := cluster.Names(len(t.layout.Roles)), []string{node}
	for i := 0; i < len(found); i++ {
		found = xslices.Distinct(slices.Concat(found, slices.Sorted(maps.Keys(t.Target.Services.After[found[i]]))))
	}
	for i, other := range nodes {
		// The services of a Compose file say what they wait for. Roles say that by their order.
		startsEarlier := i < slices.Index(nodes, node) && len(t.Target.Services.Names) == 0
		isStore := t.layout.IsDependency(other) && !t.layout.IsDependency(node)
		if (startsEarlier || isStore || t.layout.IsDriver(node)) && !t.layout.Together(node, other) {
			found = append(found, other)
		}
	}
	return xslices.Filter(cluster.Names(MaxNodes), func(other cluster.Node) bool { return other != node && slices.Contains(found, other) })
}

// supervise applies the restart policy to the node of a crash, and notes that in the event. A panic and a fatal signal are bugs
// whatever else has happened, so the node stays down.
func (w *watch) supervise(crash *history.Event) {
	node := crash.Nodes[0]
	needs := xslices.Distinct(slices.Concat(w.trial.needsOf(node), w.supervisor.BootsWith(node)))
	switch {
	case identity.IsAbnormal(crash.Detail, crash.Reason), len(needs) == 0 && w.trial.layout.IsDependency(node):
	case w.supervisor.Restart(node, crash.Detail):
		crash.Mode = marks.Restarted
		crash.Needs = xslices.Distinct(slices.Concat(needs, w.ownGroup(node)))
		return
	case w.supervisor.Exhausted(node):
		crash.Mode = marks.Exhausted
	case len(needs) > 0 && !w.supervisor.HasPolicy(node):
		crash.Mode, crash.Needs = marks.Unsupervised, needs
	}
	w.supervisor.Abandon(node)
}

// ownGroup returns a node under test and its peers. A fault of any may make it exit, as when a leader loses its majority.
func (w *watch) ownGroup(node cluster.Node) []cluster.Node {
	layout := w.trial.layout
	return layout.Tested(layout.GroupOf(node, w.members.All()).Nodes)
}

// announceRestart reports a node's first supervised exit. The caller holds w.mu.
func (w *watch) announceRestart(node cluster.Node, status string) {
	if !slices.Contains(w.announced, node) {
		w.announced = append(w.announced, node)
		w.trial.tell("%s exited (%s); its restart policy starts it again, and the result counts further exits", node, status)
	}
}

// mayBeAllowed reports whether only the checker can say if an exit was a crash.
func mayBeAllowed(exit history.Event) bool {
	return exit.Mode == marks.Restarted && len(exit.Needs) > 0
}

// useSupervisor puts the supervisor between the trial and the world's cluster.
func (d *deployment) useSupervisor(s *supervise.Cluster) {
	s.Cluster, s.Starter = d.members.Cluster, d.members.Cluster
	if d.sampler != nil {
		s.Starter = d.sampler.Notify(s.Starter)
	}
	s.Failed = func(node cluster.Node, err error) { d.watch.lost(node, "could not be restarted: "+err.Error()) }
	d.members.Cluster = s
}

// recordCrash records an exit. A node that is restarted gets as long to start as after a kill.
func (c *course) recordCrash(exit history.Event) {
	c.recorder.Event(exit)
	if exit.Mode == marks.Restarted {
		c.load.Situation.Note(history.Event{Type: history.Restart, Nodes: exit.Nodes}, c.recorder.Now())
	}
}
