package cause

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A change is something that has happened to a node.
type change struct {
	at   time.Duration
	text string
}

// changes says who led when the violation showed, which of its nodes had just restarted, and which had installed a snapshot
// since all was well.
func (s *scene) changes() string {
	if s.symptom == outage {
		return ""
	}
	from := min(s.since, s.at-recently)
	all := s.restarts(max(s.at-recently, min(s.since, s.at-lingering)))
	for _, node := range s.nodes {
		installed := xslices.Filter(s.logged.installations, func(line sighting) bool {
			return line.node == node && from <= line.at && line.at <= s.at
		})
		if len(installed) > 0 {
			at := installed[len(installed)-1].at
			all = append(all, change{at, node + " logged that it had installed a snapshot at " + incident.Seconds(at)})
		}
	}
	if term := s.leaders.at(s.at); term.leader != "" {
		all = append(all, change{term.earliest, term.String()})
	}
	slices.SortStableFunc(all, func(a, b change) int { return cmp.Compare(a.at, b.at) })
	return strings.Join(xslices.Map(all, func(c change) string { return c.text }), "; ")
}

// restarts returns the last restart of each of the scene's nodes since a time.
func (s *scene) restarts(from time.Duration) (restarts []change) {
	left := s.nodes
	for _, f := range slices.Backward(s.injected) {
		nodes := xslices.Filter(left, func(node string) bool { return slices.Contains(f.Nodes, node) })
		if len(nodes) == 0 || !f.Of().Ends || f.End < from || !f.Before(s.at) {
			continue
		}
		left = xslices.Filter(left, func(node string) bool { return !slices.Contains(nodes, node) })
		restarts = append(restarts, change{f.End, plural.And(slices.Sorted(slices.Values(nodes))) + " restarted at " + incident.Seconds(f.End)})
	}
	return restarts
}

func (t term) String() string {
	when := "at " + incident.Seconds(t.latest)
	if t.earliest < t.latest {
		when = "between " + incident.Seconds(t.earliest) + " and " + incident.Seconds(t.latest)
	}
	switch {
	case t.previous == t.leader:
		return t.leader + " was elected again " + when
	case t.previous != "":
		return t.leader + " took over from " + t.previous + " as the leader " + when
	case t.latest <= 0:
		return t.leader + " had led from the start"
	}
	return t.leader + " had led since " + incident.Seconds(t.latest) + " or earlier"
}
