package shrink

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// planned is what was to be done in a run, without what became of it.
func planned(run *history.Run) *history.Run {
	plan := &history.Run{Manifest: run.Manifest}
	plan.Manifest.Replayed, plan.Manifest.RatePerSecond, plan.Manifest.Operations, plan.Manifest.Command = true, 0, 0, ""
	plan.Manifest.Derived, plan.Manifest.Request = history.Derived{}, nil
	injected := map[int]bool{}
	for _, e := range run.Events {
		if e.Type == history.Trouble && !injected[e.Fault] { // a failed injection may have had an effect
			e.Type, e.Reason = history.Inject, ""
		}
		injected[e.Fault] = injected[e.Fault] || e.Type == history.Inject
		if e.Type == history.PhaseBegins || e.Type == history.Unserved || e.Type == history.Quorum || e.Type == history.Restart || e.Fault > 0 && (e.Type == history.Inject || e.Type == history.Heal) {
			e.Time, e.Took = e.Time-e.Took, 0
			plan.Events = append(plan.Events, e)
		}
	}
	slices.SortStableFunc(plan.Events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	for client, operations := range run.Issued() {
		for _, o := range operations {
			if nodes := run.Manifest.Nodes; len(run.Manifest.Roles) == 0 {
				o.Node = nodes[client%len(nodes)] // also if the client had gone on elsewhere
			}
			plan.History.Operations = append(plan.History.Operations, history.Operation{
				Process: client, Node: o.Node, Kind: o.Kind, Key: o.Key, Input: o.Input, Invoke: o.Invoke, Complete: o.Invoke, Outcome: history.OK,
			})
		}
	}
	slices.SortStableFunc(plan.History.Operations, func(a, b history.Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	return retimed(plan, func(at time.Duration) time.Duration { return at })
}

// witness are the operations of the run with which a violation was proven. What is tried
// several times is issued once, at the first.
func witness(run *history.Run, v anomaly.Violation) (operations []history.Operation) {
	issued := map[int]bool{}
	for _, w := range v.Witness {
		last := -1
		for i, o := range run.History.Operations {
			if o.Process == w.Process%run.Manifest.Concurrency && o.Invoke <= w.Invoke {
				last = i
			}
		}
		if last >= 0 {
			issued[last] = true
		}
	}
	return xslices.Pick(run.History.Operations, slices.Sorted(maps.Keys(issued)))
}

func withOperations(run *history.Run, operations []history.Operation) *history.Run {
	changed := *run
	changed.History.Operations = operations
	return &changed
}

// faults are the numbers of those that are injected.
func faults(run *history.Run) (numbers []int) {
	return xslices.FilterMap(run.Events, func(e history.Event) (int, bool) { return e.Fault, e.Type == history.Inject })
}

func withFaults(run *history.Run, numbers []int) *history.Run {
	changed := *run
	changed.Events = slices.DeleteFunc(slices.Clone(run.Events), func(e history.Event) bool {
		return e.Fault > 0 && !slices.Contains(numbers, e.Fault)
	})
	return &changed
}

// alone leaves these faults, given in their order, and has them come soon, when another node may
// lead than did: that one takes the place of who led when the first of these came.
func alone(run *history.Run, numbers []int, leader string) *history.Run {
	begins := injection(run, numbers[0])
	run = withFaults(run, numbers)
	early := pauses(run)
	for i := range early {
		if early[i].begin < begins.Time {
			early[i].length = min(early[i].length, grace)
		}
	}
	run = squeezed(run, early)
	nodes := slices.Clone(run.Manifest.Nodes)
	i, j := slices.Index(nodes, leader), slices.Index(nodes, begins.Leader)
	if i == j || j < 0 || !alike(run) { // nobody led, or who had joined
		return run
	}
	nodes[i], nodes[j] = nodes[j], nodes[i]
	return renamed(run, nodes)
}

// alike reports whether any node could have the name of another: they have no roles, and none joins.
func alike(run *history.Run) bool {
	return len(run.Manifest.Roles) == 0 && !slices.ContainsFunc(run.Events, func(e history.Event) bool { return e.Of().On == history.OnMembers })
}

func injection(run *history.Run, number int) history.Event {
	return run.Events[slices.IndexFunc(run.Events, func(e history.Event) bool { return e.Type == history.Inject && e.Fault == number })]
}

// withFault changes how a fault is injected.
func withFault(run *history.Run, number int, change func(*history.Event)) *history.Run {
	changed := *run
	changed.Events = slices.Clone(run.Events)
	for i := range changed.Events {
		if changed.Events[i].Fault == number {
			change(&changed.Events[i])
		}
	}
	return &changed
}

// hit has a fault act on these links alone.
func hit(e *history.Event, links []string) {
	e.Links = links
	e.Nodes = slices.DeleteFunc(slices.Clone(e.Nodes), func(node string) bool {
		return !slices.ContainsFunc(e.Directed(), func(link history.Link) bool { return link.From == node || link.To == node })
	})
}

// retimed moves everything to other times, in the same order.
func retimed(run *history.Run, to func(time.Duration) time.Duration) *history.Run {
	changed := *run
	changed.Events, changed.History.Operations = slices.Clone(run.Events), slices.Clone(run.History.Operations)
	for i := range changed.Events {
		changed.Events[i].Time = to(changed.Events[i].Time)
	}
	for i := range changed.History.Operations {
		o := &changed.History.Operations[i]
		o.Invoke, o.Complete = to(o.Invoke), to(o.Invoke)
	}
	phase := changed.PhaseBegins
	if healthy := run.PhaseBegins(history.Healthy); healthy != history.Never && phase(history.Healthy)-changed.Healed() < healthy-run.Healed() {
		// With less time to settle, the system need not be healthy.
		changed.Events = slices.DeleteFunc(changed.Events, func(e history.Event) bool { return e.Phase == history.Healthy })
	}
	m := &changed.Manifest
	m.Quiet, m.Faults, m.Recovery = phase(history.Faults)-phase(history.Quiet), phase(history.Recovery)-phase(history.Faults), phase(history.Final)-phase(history.Recovery)
	return &changed
}

// A pause is the time from one thing that is done until the next.
type pause struct{ begin, length time.Duration }

// least is as short as a pause is made.
const least = time.Millisecond

// times are those at which something is done, in order.
func times(run *history.Run) (all []time.Duration) {
	all = xslices.Map(run.Events, func(e history.Event) time.Duration { return e.Time })
	all = append(all, xslices.Map(run.History.Operations, func(o history.Operation) time.Duration { return o.Invoke })...)
	slices.Sort(all)
	return slices.Compact(all)
}

// pauses are those that could be shorter.
func pauses(run *history.Run) (all []pause) {
	times := times(run)
	for i := range times[1:] {
		if length := times[i+1] - times[i]; length > least {
			all = append(all, pause{times[i], length})
		}
	}
	return all
}

// squeezed makes all pauses as short as can be, but for those that are kept, which have
// their own lengths.
func squeezed(run *history.Run, kept []pause) *history.Run {
	lengths := map[time.Duration]time.Duration{}
	for _, p := range kept {
		lengths[p.begin] = p.length
	}
	to := map[time.Duration]time.Duration{}
	times := times(run)
	now := times[0]
	for i, at := range times {
		to[at] = now
		if i+1 < len(times) {
			now += max(lengths[at], min(times[i+1]-at, least))
		}
	}
	return retimed(run, func(at time.Duration) time.Duration { return to[at] })
}

// grace is kept after what went wrong, so that nothing is healed too early.
const grace = 100 * time.Millisecond

// until leaves out what is done after a time, and most of the time itself.
func until(end time.Duration, run *history.Run) *history.Run {
	run = withOperations(run, slices.DeleteFunc(slices.Clone(run.History.Operations), func(o history.Operation) bool { return o.Invoke > end }))
	run = withFaults(run, slices.DeleteFunc(faults(run), func(number int) bool { return injection(run, number).Time > end }))
	kept := slices.DeleteFunc(pauses(run), func(p pause) bool { return p.begin > end })
	for i := range kept {
		kept[i].length = min(kept[i].length, end-kept[i].begin+grace)
	}
	return squeezed(run, kept)
}

// used are the nodes that clients ask, or that faults are about.
func used(run *history.Run) (nodes []string) {
	nodes = xslices.Map(run.History.Operations, func(o history.Operation) string { return o.Node })
	nodes = append(nodes, xslices.FlatMap(run.Events, func(e history.Event) []string { return e.Nodes })...)
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

// withClients numbers clients anew, so that no number is free: client c of the node at i is
// c × nodes + i. With one, each node has one at most.
func withClients(run *history.Run, one bool) *history.Run {
	count := len(run.Manifest.Nodes)
	ofNode := map[int][]int{}
	changed := withOperations(run, slices.Clone(run.History.Operations))
	changed.Manifest.Concurrency = 1
	for i := range changed.History.Operations {
		o := &changed.History.Operations[i]
		node := o.Process % count
		rank := slices.Index(ofNode[node], o.Process)
		if rank < 0 {
			rank = len(ofNode[node])
			ofNode[node] = append(ofNode[node], o.Process)
		}
		if one {
			rank = 0
		}
		o.Process = rank*count + node
		changed.Manifest.Concurrency = max(changed.Manifest.Concurrency, o.Process+1)
	}
	return changed
}

// withNodes leaves so many nodes, first of all those that are used, and names them anew.
func withNodes(run *history.Run, count int) *history.Run {
	kept := used(run)
	for _, node := range run.Manifest.Nodes {
		if len(kept) < count && !slices.Contains(kept, node) {
			kept = append(kept, node)
		}
	}
	slices.SortFunc(kept, func(a, b string) int {
		return cmp.Compare(slices.Index(run.Manifest.Nodes, a), slices.Index(run.Manifest.Nodes, b))
	})
	return withClients(renamed(run, kept), false)
}

// renamed gives the first of these nodes the first name, and so on. There are no others.
func renamed(run *history.Run, nodes []string) *history.Run {
	names := map[string]string{cluster.Clients: cluster.Clients}
	for i, node := range nodes {
		names[node] = cluster.Names(len(nodes))[i]
	}
	before := run.Manifest.Nodes
	changed := withOperations(run, slices.Clone(run.History.Operations))
	changed.Manifest.Nodes = cluster.Names(len(nodes))
	for i := range changed.History.Operations {
		o := &changed.History.Operations[i]
		o.Process = o.Process/len(before)*len(nodes) + slices.Index(nodes, before[o.Process%len(before)])
		o.Node = names[o.Node]
	}
	changed.Events = slices.Clone(run.Events)
	for i := range changed.Events {
		e := &changed.Events[i]
		e.Nodes = xslices.Map(e.Nodes, func(node string) string { return names[node] })
		e.Leader = names[e.Leader]
		links := e.Directed()
		e.Links = nil
		for _, link := range links {
			if from, to := names[link.From], names[link.To]; from != "" && to != "" {
				e.Links = append(e.Links, history.Link{From: from, To: to}.String())
			}
		}
	}
	return changed
}
