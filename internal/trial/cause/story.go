package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
)

// maxClauses is the number of faults that still make a sentence.
const maxClauses = 5

// A Group is one fault, or those of one part of an episode. The most suspect comes first.
type Group []Fault

// Grouped groups some faults, and keeps their order.
func Grouped(faults []Fault) (groups []Group) {
	for _, f := range faults {
		i := slices.IndexFunc(groups, func(g Group) bool { return g[0].Part() == f.Part() })
		switch {
		case i < 0 || f.Part() == (episode.Part{}):
			groups = append(groups, Group{f})
		case f.standsFor(groups[i][0]):
			groups[i] = slices.Insert(groups[i], 0, f)
		default:
			groups[i] = append(groups[i], f)
		}
	}
	return groups
}

// standsFor reports whether a fault says more about a part than a more suspect one. The other partitions of a part only serve
// its crashes, or the removal of the leader.
func (f Fault) standsFor(other Fault) bool {
	removesLeader := f.fit == other.fit && f.TakesLeader() != "" && other.TakesLeader() == "" && f.overlaps(other.Time, other.End-1)
	return f.Of().Ends && !other.Of().Ends || removesLeader
}

// IsLinked reports whether the evidence points to one of the faults.
func (g Group) IsLinked() bool { return slices.ContainsFunc(g, func(f Fault) bool { return f.Linked }) }

// IsIncidental reports whether the group only accompanies the outage of its episode, as far as the evidence shows.
func (g Group) IsIncidental() bool {
	purpose := g[0].Part().Purpose
	return (purpose == episode.Prelude || purpose == episode.Second) && !g.IsLinked()
}

// OnlyPassesTime reports whether the group is an attempt at a promotion that neither the evidence nor a new leader ties to the violation.
func (g Group) OnlyPassesTime() bool { return g[0].promotes() && !g.IsLinked() && g.successor() == "" }

// SingleOut returns the group with one fault as its only suspect.
func (g Group) SingleOut(number int) Group {
	g = slices.Clone(g)
	for i := range g {
		g[i].Linked = g[i].Fault == number
	}
	isLinked := func(f Fault) bool { return f.Linked }
	return append(xslices.Filter(g, isLinked), slices.DeleteFunc(g, isLinked)...)
}

// Story tells some faults in one sentence, such as "n2's clock had been set back, and n2 had been paused while it led".
// It is empty if they need only one clause, or too many.
func Story(groups []Group) string {
	clauses := xslices.Distinct(xslices.FlatMap(inOrder(groups), Group.clauses))
	if len(clauses) < 2 || len(clauses) > maxClauses {
		return ""
	}
	last := len(clauses) - 1
	return strings.Join(clauses[:last], ", ") + ", and " + clauses[last]
}

func inOrder(groups []Group) []Group {
	return slices.SortedStableFunc(slices.Values(groups), func(a, b Group) int {
		return cmp.Or(cmp.Compare(a[0].Begin, b[0].Begin), cmp.Compare(a[0].Fault, b[0].Fault))
	})
}

func (g Group) clauses() []string {
	switch f := g[0]; {
	case f.promotes() && f.Linked && g.successor() != "":
		return []string{f.deed(), g.successor() + " had been made the leader"}
	case f.promotes() && g.successor() != "":
		return []string{g.successor() + " had been made the leader"}
	case f.Part().Purpose == episode.Crashes && f.Of().Ends:
		return []string{f.Deed() + " while it caught up"}
	}
	return []string{g[0].deed()}
}

func (f Fault) deed() string {
	if f.hitsLeader() {
		return f.Deed() + " while it led"
	}
	return f.Deed()
}

// String describes the group by its most suspect fault.
func (g Group) String() string {
	f, text := g[0], g[0].String()
	if f.hitsLeader() && f.Moment == nil {
		text += ", while it led"
	}
	switch {
	case f.promotes() && g.successor() != "":
		return text + ", so that " + g.successor() + " took over"
	case !f.promotes() && g.alike() > 1:
		return fmt.Sprintf("one or more of %d faults such as this: %s", g.alike(), text)
	}
	return text
}

// alike counts the faults of the first one's family that are as suspect.
func (g Group) alike() int {
	return xslices.Count(g, func(f Fault) bool { return f.Family == g[0].Family && f.Linked == g[0].Linked })
}

// successor returns the node that led after the first fault and those that were in force with it, if they removed a leader.
func (g Group) successor() string {
	for _, f := range g {
		deposed := f.TakesLeader()
		if deposed != "" && f.overlaps(g[0].Time, g[0].End-1) && f.Heal != nil && f.Heal.Leader != deposed {
			return f.Heal.Leader
		}
	}
	return ""
}

func (f Fault) hitsLeader() bool { return f.ofLeader && len(f.Nodes) == 1 && takesAway(f.Incident) }
