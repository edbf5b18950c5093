package cause

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/world/sites"
)

// maxNodes is the number of nodes that a description names.
const maxNodes = 5

// nouns has the names of the families whose own names are not ordinary words for them.
var nouns = map[string]string{
	"powerloss": "power loss", "loss": "packet loss", "flaky": "flaky network", "slow": "slow network", "clock": "wrong clock",
	"eio": "disk error", "enospc": "full disk", "slowdisk": "slow disk", "bitflip": "bit flip", "truncate": "file truncation",
	"rollback": "disk rollback", "members": "membership change", "transfer": "leadership transfer", "compact": "compaction",
	"defrag": "defragmentation", "admin": "administrative request", "newip": "address change",
}

func (f Fault) noun() string {
	if f.Shape == sites.StalledGoroutine && f.Moment != nil {
		return "goroutine stall"
	}
	if f.Write != nil && f.Mode == sites.Cut {
		return "lost message"
	} else if f.Write != nil {
		return "late message"
	}
	return cmp.Or(nouns[f.Family], f.Family, "fault")
}

// String returns a text such as "partition of n2 from 0.600 s to 1.700 s".
func (f Fault) String() string {
	text, family := f.noun(), f.Of()
	if victims := f.victims(); victims != "" {
		text += " " + victims
	}
	if detail, _, _ := strings.Cut(" "+f.Detail, " via "); strings.TrimSpace(detail) != "" { // the rest is how the world did it
		text += " (" + strings.TrimSpace(detail) + ")"
	}
	switch {
	case family.Ends || family.Instant || f.Write != nil && f.Mode == sites.Cut:
		text += " at " + Seconds(f.Begin)
	case f.End == history.Never:
		text += " since " + Seconds(f.Begin)
	default:
		text += " from " + Seconds(f.Begin) + " to " + Seconds(f.End)
	}
	if f.Moment != nil && f.Moment.Writer != "" {
		text += ", when " + f.Moment.String()
	}
	return text
}

func (f Fault) victims() string {
	nodes, links := plural.And(plural.Abridge(slices.Sorted(slices.Values(f.Nodes)), maxNodes)), f.Directed()
	switch family := f.Of(); {
	case len(links) == 1:
		return "from " + links[0].From + " to " + links[0].To
	case len(links) == 2 && links[0] == links[1].Opposite():
		return "between " + links[0].From + " and " + links[0].To
	case len(links) > 0 && nodes == "":
		return "on " + plural.Count(len(links), "link")
	case nodes == "":
		return ""
	case f.OnlyClients():
		return "between the clients and " + nodes
	case family.Cuts || family.Away && !family.Exits && f.noun() != "goroutine stall":
		return "of " + nodes
	}
	return "on " + nodes
}

// Seconds formats a time of a run.
func Seconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// Loss returns a clause about one change that the fault has discarded, or "" if there was none. If the caller is not empty,
// it must have made the change. A file that is named after the key is preferred. For a crash, only the files of that node count.
func (f Fault) Loss(key, caller string) string {
	const separator = ", never synced, " // see history.Activity.Lost
	lost := xslices.Filter(f.Lost, func(s string) bool {
		return strings.Contains(s, caller+separator) && (f.crashed == "" || strings.HasPrefix(s, f.crashed+" "))
	})
	if len(lost) == 0 {
		return ""
	}
	ofKey := xslices.Find(lost, func(s string) bool { return key != "" && strings.Contains(s, key) })
	change, fate, _ := strings.Cut(cmp.Or(ofKey, lost[0]), separator)
	node, change, _ := strings.Cut(change, " ")
	file, change, _ := strings.Cut(change, ": ")
	verb := "lost"
	if fate == "undone" {
		verb = "undid"
	} else if fate != "lost" {
		verb = "tore"
	}
	return fmt.Sprintf(", which %s an unsynced change to %s's file %q: %s", verb, node, file, change)
}
