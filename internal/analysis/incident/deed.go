package incident

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

// Deed is like [Incident.Clause], but is about all victims and has no details, as in "n2's clock had been set back".
func (f Incident) Deed() string {
	f.Detail = ""
	links := f.Directed()
	isMutual := !slices.ContainsFunc(links, func(l history.Link) bool { return !slices.Contains(links, l.Opposite()) })
	switch {
	case f.Clock != nil && len(f.Nodes) > 0:
		return whose(f.Nodes, "clock") + " had " + clockDeed(*f.Clock)
	case f.Write != nil && len(links) == 1:
		return f.heldMessage(links[0])
	case f.Of().Cuts && isMutual && len(f.Nodes) > 0 && !f.OnlyClients():
		return f.withRole(peers(f.Nodes)) + " had " + f.Of().Did
	}
	return f.Clause(f.Victims())
}

func clockDeed(c history.Clock) string {
	switch {
	case c.Strobe > 0:
		return "jumped back and forth"
	case c.Offset < 0:
		return "been set back"
	case c.Offset > 0:
		return "been set forward"
	case c.Drift < 0:
		return "run slow"
	}
	return "run fast"
}

func (f Incident) heldMessage(link history.Link) string {
	way := " from " + link.From + " to " + link.To
	switch {
	case marks.RowOf(f.Of()).LosesReply:
		return "a reply" + way + " had been lost"
	case f.Mode == marks.Cut:
		return "a message" + way + " had been lost"
	}
	return "a message" + way + " had been late"
}
