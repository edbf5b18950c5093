package incident

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// maxNodes is the number of nodes that String names.
const maxNodes = 5

// Noun returns the ordinary words for the kind of fault, such as "power loss".
func (f Incident) Noun() string {
	if f.stallsGoroutine() {
		return "goroutine stall"
	}
	if marks.RowOf(f.Of()).LosesReply {
		return "lost reply"
	}
	if f.Write != nil && f.Mode == marks.Cut {
		return "lost message"
	} else if f.Write != nil {
		return "late message"
	}
	return cmp.Or(family.Named(f.Family).Noun, f.Family, "fault")
}

func (f Incident) stallsGoroutine() bool { return f.Shape == marks.StalledGoroutine && f.Moment != nil }

// String returns a text such as "partition of n2 from 0.600 s to 1.700 s".
func (f Incident) String() string {
	text, row := f.Noun(), marks.RowOf(f.Of())
	if place := f.place(); place != "" {
		text += " " + place
	}
	if f.Port != "" {
		text += " on port " + f.Port
	}
	detail, _, _ := strings.Cut(" "+f.Detail, " via ") // In a stored event, the rest is how the world did it.
	resetsConnection := f.Write != nil && (f.Mode == marks.Cut || f.Mode == marks.Reset)
	text += aside(strings.TrimSpace(detail)) + " " + f.period(row.Ends || row.Instant || resetsConnection)
	if f.Moment != nil && f.Moment.Writer != "" {
		text += ", when " + f.Moment.String()
	}
	return text
}

func (f Incident) place() string {
	nodes, links := plural.And(plural.Abridge(slices.Sorted(slices.Values(f.Nodes)), maxNodes)), f.Directed()
	nodes = f.withRole(nodes)
	switch row := marks.RowOf(f.Of()); {
	case len(links) == 1 && row.LosesReply:
		return "from " + links[0].From + " to " + f.withRole(links[0].To)
	case len(links) == 1 && f.Role == "":
		return "from " + links[0].From + " to " + links[0].To
	case len(links) == 2 && links[0] == links[1].Opposite() && f.Role == "":
		return "between " + links[0].From + " and " + links[0].To
	case len(links) > 0 && nodes == "":
		return "on " + plural.Count(len(links), "link")
	case nodes == "":
		return ""
	case f.OnlyClients():
		return "between the clients and " + nodes
	case row.Cuts, row.Away && !row.Exits && !f.stallsGoroutine():
		return "of " + nodes
	}
	return "on " + nodes
}

// withRole puts the victims' role before their names.
func (f Incident) withRole(nodes string) string {
	if f.Role == "" || nodes == "" {
		return nodes
	}
	return f.Role + " " + nodes
}

// Name names an event in the words of a schedule, such as "partition majority-minority n1 n2".
func Name(e history.Event) string { return TitleOf(e).String() }

// A Title is a [Name] in two parts: the family, "crash" or "exit", and what follows that.
type Title struct{ Kind, Rest string }

func (t Title) String() string { return join([]string{t.Kind, t.Rest}, " ") }

// TitleOf returns the parts of an event's name.
func TitleOf(e history.Event) Title {
	const limit = 12
	kind := e.Family
	words := []string{e.Shape}
	if e.Type == history.Crash {
		kind = "crash"
		if e.Mode == marks.Restarted {
			kind = "exit"
		}
		words = []string{"of"}
	}
	if !strings.HasSuffix(e.Shape, "="+e.Role) {
		words = append(words, e.Role)
	}
	words = append(words, e.Nodes[:min(len(e.Nodes), limit)]...)
	if more := len(e.Nodes) - limit; more > 0 {
		words = append(words, "and "+plural.Digits(more)+" more")
	}
	if e.Port != "" {
		words = append(words, "port="+e.Port)
	}
	if e.Processes != "" {
		words = append(words, "@"+e.Processes)
	}
	return Title{kind, join(words, " ")}
}

// Label is like Name, but adds the details in parentheses.
func Label(e history.Event) string {
	how := []string{e.Mode, e.Detail}
	if e.Moment != nil {
		how = append(how, e.Moment.String())
	}
	asShaped := e.Type == history.Inject && strings.HasPrefix(e.Shape, "leader") && slices.Contains(e.Nodes, e.Leader)
	if e.Leader != "" && !asShaped {
		how = append(how, "leader was "+e.Leader)
	}
	return strings.TrimSpace(Name(e) + aside(how...))
}
