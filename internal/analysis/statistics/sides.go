package statistics

import (
	"cmp"
	"iter"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// A Side is where a node is during a partition.
type Side int

const (
	Away Side = iota // the node is killed or paused
	OnMajority
	OnMinority
	Whole // there is no partition
)

// A placement is who is where, from a moment on until the next one.
type placement struct {
	since  time.Duration
	parted bool // a link between members is cut
	sides  map[string]Side
}

// placements returns those of a run, in order; the first one has been for ever.
func placements(run *history.Run) []placement {
	nodes := run.Members(0)
	inForce := map[int]history.Event{}
	suffered := harm{map[history.Link]int{}, map[string]int{}}
	all := []placement{suffered.place(nodes)}
	all[0].since = -history.Never
	for _, e := range withLeaving(run.Events, nodes) {
		switch e.Type {
		case history.Inject:
			suffered.count(inForce[e.Fault], -1)
			suffered.count(e, 1)
			inForce[e.Fault] = e
		case history.Heal:
			suffered.count(inForce[e.Fault], -1)
			delete(inForce, e.Fault)
		case history.Members:
			nodes = e.Nodes
		default:
			continue
		}
		next := suffered.place(nodes)
		next.since = e.Time
		all = append(all, next)
	}
	return all
}

// withLeaving adds that who leaves is away as soon as it is asked to: it may be dead by then, to be
// replaced.
func withLeaving(events []history.Event, members []string) []history.Event {
	all := slices.Clone(events)
	for _, e := range events {
		if e.Type != history.Members {
			continue
		}
		leaving := slices.DeleteFunc(slices.Clone(members), func(node string) bool { return slices.Contains(e.Nodes, node) })
		if len(leaving) > 0 {
			all = append(all, history.Event{Type: history.Inject, Fault: -len(all), Family: family.Kill.Name, Nodes: leaving, Time: e.Time - e.Took})
		}
		members = e.Nodes
	}
	slices.SortStableFunc(all, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	return all
}

// at returns the placement at a moment.
func at(moment time.Duration, places []placement) placement {
	return places[sort.Search(len(places)-1, func(i int) bool { return places[i+1].since > moment })]
}

// A harm counts the faults in force that cut a link, and those that killed or paused a node.
type harm struct {
	cut  map[history.Link]int
	away map[string]int
}

func (h harm) count(e history.Event, by int) {
	switch family := e.Of(); {
	case family.Cuts:
		for _, link := range e.Directed() {
			h.cut[link] += by
		}
	case family.Away:
		for _, node := range e.Nodes {
			h.away[node] += by
		}
	}
}

// place is who is where now. The majority side are nodes with whole links both ways to enough
// others to be, with themselves, more than half. Who has left parts nobody.
func (h harm) place(nodes []string) placement {
	s := placement{sides: map[string]Side{}}
	for _, node := range nodes {
		reached := 0
		for _, peer := range nodes {
			link := history.Link{From: node, To: peer}
			cut := h.cut[link]+h.cut[link.Opposite()] > 0
			s.parted = s.parted || cut
			if h.away[peer] == 0 && !cut {
				reached++ // itself, too
			}
		}
		switch {
		case h.away[node] > 0:
		case 2*reached > len(nodes):
			s.sides[node] = OnMajority
		default:
			s.sides[node] = OnMinority
		}
	}
	return s
}

// parted returns how long links between nodes were cut, until the end.
func parted(places []placement, end time.Duration) time.Duration {
	var parted time.Duration
	for i, s := range places {
		until := end
		if i+1 < len(places) {
			until = places[i+1].since
		}
		if s.parted {
			parted += until - s.since
		}
	}
	return parted
}

// Sides tell on which side of a partition operations were invoked.
type Sides struct{ places []placement }

// SidesOf are those of a run.
func SidesOf(run *history.Run) Sides { return Sides{placements(run)} }

// Of is where an operation was invoked.
func (s Sides) Of(o *history.Operation) Side { return at(o.Invoke, s.places).side(o.Server()) }

func (p placement) side(node string) Side {
	if !p.parted {
		return Whole
	}
	return p.sides[node]
}

// Count counts operations by side, as Statistics counts its services.
func (s Sides) Count(operations iter.Seq[*history.Operation]) (majority, minority int) {
	var counts [Whole + 1]int
	for o := range operations {
		counts[s.Of(o)]++
	}
	return counts[OnMajority], counts[OnMinority]
}
