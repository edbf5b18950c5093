package incident

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// maxPeers is the number of nodes that a clause names.
const maxPeers = 6

// When returns the time that completes a clause, such as "since 3.000 s".
func (f Incident) When() string {
	family := f.Of()
	down := family.Ends || f.Type == history.Crash
	switch {
	case family.Instant && family.On != history.OnMembers: // whose changes take a while
		return "at " + Seconds(f.End)
	case down && f.Over() && f.Mode != marks.Restarted:
		return f.period(down) + " and restarted at " + Seconds(f.End)
	}
	return f.period(down)
}

// Clause says what happened, as seen by one of the nodes; empty if it hit none of them.
func (f Incident) Clause(nodes []string) string {
	if f.Of().On == history.OnMembers {
		return "the membership had changed" + aside(f.Detail)
	}
	if len(f.Links) == 0 && len(f.Nodes) == 0 {
		return fmt.Sprintf("unknown nodes had been affected by %s%s", cmp.Or(f.Family, "a "+string(f.Type)), aside(f.Detail))
	}
	node, text := "", ""
	for _, n := range nodes {
		if t := f.about(n); t != "" && (text == "" || slices.Contains(f.Nodes, n) && !slices.Contains(f.Nodes, node)) {
			node, text = n, t
		}
	}
	return text
}

// about says what happened to a node, and to the others with it; empty if nothing.
func (f Incident) about(node string) string {
	if len(f.Links) > 0 {
		return f.aboutLinks(node)
	}
	if node == "" || !slices.Contains(f.Nodes, node) {
		return ""
	}
	who := f.withRole(peers(f.Nodes))
	if f.Processes != "" {
		who = whose(f.Nodes, f.Processes)
	}
	switch family := f.Of(); {
	case f.Type == history.Crash && f.Mode == marks.Restarted:
		return who + " had exited under its restart policy" + aside(f.Detail)
	case f.Type == history.Crash:
		return who + " had crashed" + aside(f.Detail)
	case family.On == history.OnClocks:
		return whose(f.Nodes, "clock") + " had " + family.Did + aside(f.Detail)
	case family.Away || family.Cuts:
		return who + " had " + family.Did
	case family.On == history.OnLinks: // The event does not list the links.
		return who + " had been affected by " + f.Family + aside(f.Detail)
	default:
		return who + " had " + family.Did + aside(f.Detail)
	}
}

func (f Incident) aboutLinks(node string) string {
	var both, in, out []string // peers, by the direction of their links with it
	links := f.Directed()
	for _, link := range links {
		back := slices.Contains(links, link.Opposite())
		switch {
		case link.To == node && back:
			both = append(both, link.From)
		case link.To == node:
			in = append(in, link.From)
		case link.From == node && !back:
			out = append(out, link.To)
		}
	}
	family := f.Of()
	if slices.Contains(f.Nodes, node) {
		node = f.withRole(node)
	}
	var clauses []string
	for _, direction := range []struct {
		peers      []string
		cut, spoil string
	}{
		{both, "%s had been cut off from %s", "%s's links with %s had "},
		{in, "%s had been unable to receive from %s", "%s's links from %s had "},
		{out, "%s had been unable to send to %s", "%s's links to %s had "},
	} {
		switch {
		case len(direction.peers) == 0:
		case family.Cuts:
			clauses = append(clauses, fmt.Sprintf(direction.cut, node, peers(direction.peers)))
		default:
			clauses = append(clauses, fmt.Sprintf(direction.spoil, node, peers(direction.peers))+family.Did+aside(f.Detail))
		}
	}
	return strings.Join(clauses, " and ")
}

// whose is "n2's clock", or "the clocks of n1 n2".
func whose(nodes []string, what string) string {
	if len(nodes) == 1 {
		return nodes[0] + "'s " + what
	}
	return "the " + what + "s of " + peers(nodes)
}

func peers(nodes []string) string {
	if len(nodes) > maxPeers {
		return fmt.Sprintf("%d nodes", len(nodes))
	}
	nodes = slices.SortedFunc(slices.Values(nodes), func(a, b string) int { // n2 before n10
		return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
	})
	return plural.And(nodes)
}
