package loss

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
)

// An Edge is a time at which a fault was being injected or healed, or at which nodes crashed or were all restarted.
type Edge struct {
	sentence.Span
	run   *history.Run
	fault incident.Incident // zero unless a fault was injected or healed
	// cuts are the other partitions that were in force throughout.
	cuts []incident.Incident
	// apart has, for each node that was asked about, when it was certainly unaffected by the fault.
	apart map[string]sentence.Span
	// earliest is the first From of this edge and the later ones.
	earliest time.Duration
}

// Edges are those of one run, ordered by their ends.
type Edges []Edge

// EdgesOf returns the edges of a run.
func EdgesOf(run *history.Run) (edges Edges) {
	faults := incident.Until(run.Events, history.Never)
	for _, e := range run.Events {
		ofFault := e.Type == history.Inject || e.Type == history.Heal
		restart := e.Type == history.Restart && e.Reason == ""
		if !ofFault && !restart && e.Type != history.Crash && e.Type != history.Unrecognized {
			continue
		}
		edge := Edge{Span: sentence.Span{From: e.Time - e.Took, To: e.Time}, run: run, apart: map[string]sentence.Span{}}
		for _, f := range faults {
			switch {
			case !ofFault || f.Type != history.Inject:
			case f.Fault == e.Fault && f.Family == e.Family && f.Time <= e.Time:
				edge.fault = f
			case f.Of().Cuts && f.Time <= edge.From && !f.Before(edge.To):
				edge.cuts = append(edge.cuts, f)
			}
		}
		edges = append(edges, edge)
	}
	slices.SortStableFunc(edges, func(a, b Edge) int { return cmp.Compare(a.To, b.To) })
	earliest := history.Never
	for i := range slices.Backward(edges) {
		earliest = min(earliest, edges[i].From)
		edges[i].earliest = earliest
	}
	return edges
}

// Distance returns the time between an acknowledged operation and the nearest edge that can have undone it, or
// history.Never if there is none. The server may have acknowledged it at any time during the call.
func (edges Edges) Distance(o *history.Operation) time.Duration {
	nearest := history.Never
	consider := func(e *Edge) {
		if distance := max(e.From-o.Complete, o.Invoke-e.To, 0); distance < nearest && e.canUndo(o) {
			nearest = distance
		}
	}
	later := sort.Search(len(edges), func(i int) bool { return edges[i].To >= o.Invoke })
	for i := later - 1; i >= 0 && o.Invoke-edges[i].To < nearest; i-- {
		consider(&edges[i])
	}
	for i := later; i < len(edges) && edges[i].earliest-o.Complete < nearest; i++ {
		consider(&edges[i])
	}
	return nearest
}

// canUndo reports whether the edge's fault may have involved the node that acknowledged the operation.
func (e *Edge) canUndo(o *history.Operation) bool {
	node, victims := o.Server(), e.fault.Nodes
	if node == "" || len(victims) == 0 || slices.Contains(victims, node) || slices.Contains(victims, o.Node) {
		return true
	}
	if e.fault.Of().On == history.OnClocks { // The node may have passed the update on to a leader, or to another role.
		roles := e.run.Manifest.Roles
		return slices.ContainsFunc(victims, func(victim string) bool { return victim == e.fault.Leader || roles[victim] != roles[node] })
	}
	if len(e.cuts) == 0 {
		return true
	}
	apart, known := e.apart[node]
	if !known {
		apart = e.timeApart(node)
		e.apart[node] = apart
	}
	return o.Invoke < apart.From || o.Complete >= apart.To
}

// timeApart returns when another partition separated the node from the fault's victims. That is never if updates
// through the node failed during the fault, because its clients may then have been talking to a victim.
func (e *Edge) timeApart(node string) sentence.Span {
	i := slices.IndexFunc(e.cuts, func(cut incident.Incident) bool {
		side := sideOf(node, e.run.Nodes(), cut.Directed())
		return !slices.ContainsFunc(e.fault.Nodes, func(victim string) bool { return slices.Contains(side, victim) })
	})
	if i < 0 {
		return sentence.Span{}
	}
	for o := range e.run.History.Each() {
		during := o.Complete >= e.fault.Begin && o.Invoke <= e.fault.End
		if during && o.Node == node && !o.Answered() && e.run.Manifest.Kinds.OfOperation(o).Updates {
			return sentence.Span{}
		}
	}
	return sentence.Span{From: e.cuts[i].Time, To: e.cuts[i].End}
}

// sideOf returns the nodes that are still connected with one, in either direction and through any others.
func sideOf(node string, nodes []string, cut []history.Link) []string {
	side := []string{node}
	for i := 0; i < len(side); i++ {
		for _, other := range nodes {
			severed := slices.Contains(cut, history.Link{From: side[i], To: other}) && slices.Contains(cut, history.Link{From: other, To: side[i]})
			if !severed && !slices.Contains(side, other) {
				side = append(side, other)
			}
		}
	}
	return side
}
