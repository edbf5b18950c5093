package weaker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// An overlap is a period in which two nodes certainly led the same shard.
type overlap struct {
	first, second leadership.Span
	sentence.Span
	// running is for how long both ran. It is zero if the period is only known to contain such a moment.
	running time.Duration
}

// OneLeader checks that no two nodes lead for longer than the bound, and that one leads after the faults.
func (j *judge) OneLeader(_ context.Context, g guarantee.Guarantee) (f Finding) {
	spans, end := leadership.SpansOf(j.Run.Events), leadership.EndOf(j.Run.Events)
	countAnswers(&f, j.Run, g, spans)
	certain, possible := overlapsOf(j.Run, spans), overlapsOf(j.Run, bridged(j.Run, spans))
	breaks := func(o overlap) bool { return o.running > g.Time || g.Time == 0 }
	f.Detail = "the smallest bound that the run kept is " + timespan.InSeconds(longest(possible).running)
	if i := slices.IndexFunc(certain, breaks); i >= 0 {
		f.refute(j.twoLeaders(g, certain[i]))
		if longest(certain).running > 0 {
			f.Violation.Sentence += neededBound(longest(possible).running)
		}
	} else if slices.ContainsFunc(possible, breaks) {
		f.doubt(mayHaveOverlapped(longest(possible)))
	} else if unseen := longest(overlapsOf(j.Run, untilSeenAgain(spans))); unseen.running > max(g.Time, shortestUnseen) {
		// A correct leader that is cut off may be unable to answer too, so another trial can make up for this one.
		f.count(0, fmt.Sprintf("whether %s and %s both led for %s from %s, because the leader query failed at one of them; "+
			"let it answer from the node's own state during faults",
			unseen.first.Node, unseen.second.Node, timespan.InSeconds(unseen.running), timespan.InSeconds(unseen.From)))
	}
	switch {
	case end.Reason != "":
		f.doubt("the wait for one leader ended early, because " + sentence.OneLine(end.Reason))
	case end.Detail != "":
		v := trial.NoLeader(end)
		v.Anomaly = brokenName(g)
		f.refute(&v)
	case len(end.Nodes) > 0:
		f.doubt(fmt.Sprintf("%s still led together when the run ended", strings.Join(end.Nodes, " and ")))
	}
	if shards := unchanged(j.Run, spans); len(shards) > 0 {
		const maxNamed = 3
		names := sentence.OneLine(strings.Join(plural.Abridge(shards, maxNamed), ", "))
		if len(shards) < len(xslices.Set(spans, func(s leadership.Span) string { return s.Shard })) || j.Run.Manifest.NoFailover {
			f.Untested = counts.Untested{Text: "the leader never changed", Feature: names}
		} else {
			f.Partly = "the leader never changed (" + names + ")"
		}
	}
	return f
}

// countAnswers adds the evidence. There is none unless the leaders were watched for longer than the bound after something
// could have made a second one: a fault, or a change of leader.
func countAnswers(f *Finding, run *history.Run, g guarantee.Guarantee, spans []leadership.Span) {
	if len(spans) == 0 {
		f.Unexercised, f.Needed = "the run has no record of who led, which a trial makes only under this claim", true
		return
	}
	nodes, leaders := topology.Of(run.Manifest), leadersOf(spans)
	challenged, watched := history.Never, leadership.EndOf(run.Events).Time
	if faults := incident.Until(run.Events, history.Never); len(faults) > 0 {
		challenged = faults[0].Begin
	}
	for _, s := range spans {
		watched = max(watched, s.From, s.To)
		if slices.ContainsFunc(leaders, func(first leadership.Span) bool { return areRivals(nodes, first, s) && first.From <= s.From }) {
			challenged = min(challenged, s.From)
		}
	}
	hasPeer := func(s leadership.Span) bool {
		return slices.ContainsFunc(run.Nodes(), func(node string) bool { return node != s.Node && nodes.Together(node, s.Node) })
	}
	switch {
	case !slices.ContainsFunc(leaders, hasPeer):
		f.Unexercised = "no other node could have led"
	case challenged == history.Never:
		f.Unexercised = "the run had no fault, and the leader never changed"
	case watched-challenged <= g.Time:
		f.Unexercised = fmt.Sprintf("the run ended within %v of its first fault or change of leader; run longer", g.Time)
		f.TooShort = true
	default:
		f.Evidence = int(xslices.Sum(spans, func(s leadership.Span) int64 { return s.Answers }))
	}
}

// leadersOf returns the first span of each node for each shard.
func leadersOf(spans []leadership.Span) (first []leadership.Span) {
	seen := map[[2]string]bool{}
	for _, s := range spans {
		if key := [2]string{s.Node, s.Shard}; !seen[key] {
			seen[key], first = true, append(first, s)
		}
	}
	return first
}

// unchanged names the shards that had only one leader in the whole run.
func unchanged(run *history.Run, spans []leadership.Span) (shards []string) {
	nodes, leaders := topology.Of(run.Manifest), leadersOf(spans)
	for _, a := range leaders {
		if !slices.ContainsFunc(leaders, func(b leadership.Span) bool { return areRivals(nodes, a, b) }) {
			shards = append(shards, cmp.Or(a.Shard, a.Node))
		}
	}
	return shards
}

func areRivals(nodes topology.Topology, a, b leadership.Span) bool {
	return a.Node != b.Node && a.Shard == b.Shard && nodes.Together(a.Node, b.Node)
}

// absencesOf returns the incidents during which nodes were paused or down.
func absencesOf(run *history.Run) []incident.Incident {
	return xslices.Filter(incident.Until(run.Events, history.Never), func(f incident.Incident) bool { return f.Of().Away })
}

// bridged returns the periods in which nodes may have led. It joins the spans that only failed queries separate, unless the
// node was paused or down in between. The spans of each node must be in order.
func bridged(run *history.Run, spans []leadership.Span) (joined []leadership.Span) {
	absences, latest := absencesOf(run), map[[2]string]int{}
	for _, s := range spans {
		key := [2]string{s.Node, s.Shard}
		i, follows := latest[key]
		wasAway := func(f incident.Incident) bool {
			return slices.Contains(f.Nodes, s.Node) && f.Begin < s.From && f.End > joined[i].To
		}
		if follows && s.Resumes && !slices.ContainsFunc(absences, wasAway) {
			joined[i].To = s.To
			continue
		}
		latest[key] = len(joined)
		joined = append(joined, s)
	}
	return joined
}

// shortestUnseen is for how long a leader's queries may fail without a note, as they do while it restarts.
const shortestUnseen = time.Second

// untilSeenAgain extends each span over the queries that failed after it.
func untilSeenAgain(spans []leadership.Span) []leadership.Span {
	return xslices.Map(spans, func(s leadership.Span) leadership.Span {
		s.To = max(s.To, s.UnseenUntil)
		return s
	})
}

// longest returns the zero value if there are no overlaps.
func longest(overlaps []overlap) overlap {
	if len(overlaps) == 0 {
		return overlap{}
	}
	return slices.MaxFunc(overlaps, func(a, b overlap) int { return cmp.Compare(a.running, b.running) })
}

func mayHaveOverlapped(o overlap) string {
	return fmt.Sprintf("%s and %s may both have led for %s from %s, but a leader query failed between two yes answers; "+
		"let the query answer at once during faults, or raise --leader-timeout",
		o.first.Node, o.second.Node, timespan.InSeconds(o.running), timespan.InSeconds(o.From))
}

// overlapsOf returns the overlaps of the spans, the earliest first.
func overlapsOf(run *history.Run, spans []leadership.Span) (overlaps []overlap) {
	nodes, absences := topology.Of(run.Manifest), absencesOf(run)
	spans = slices.Clone(spans)
	slices.SortStableFunc(spans, func(a, b leadership.Span) int { return cmp.Compare(min(a.From, a.To), min(b.From, b.To)) })
	for i, a := range spans {
		for _, b := range spans[i+1:] {
			if min(b.From, b.To) > max(a.From, a.To) {
				break
			}
			if !areRivals(nodes, a, b) || a.From >= b.To || b.From >= a.To {
				continue
			}
			from, to := max(a.From, b.From), min(a.To, b.To)
			o := overlap{first: a, second: b, Span: sentence.Span{From: min(from, to), To: max(from, to)}}
			away := timeAway(absences, o)
			o.running = max(to-from-away, 0)
			if o.running > 0 || away == 0 {
				overlaps = append(overlaps, o)
			}
		}
	}
	slices.SortStableFunc(overlaps, func(a, b overlap) int { return cmp.Compare(a.From, b.From) })
	return overlaps
}

// timeAway returns for how much of an overlap one of its nodes may have been paused or down.
func timeAway(absences []incident.Incident, o overlap) (total time.Duration) {
	own := xslices.Filter(absences, func(f incident.Incident) bool {
		return slices.Contains(f.Nodes, o.first.Node) || slices.Contains(f.Nodes, o.second.Node)
	})
	slices.SortFunc(own, func(a, b incident.Incident) int { return cmp.Compare(a.Begin, b.Begin) })
	counted := o.From
	for _, f := range own {
		if from, to := max(f.Begin, counted), min(f.End, o.To); from < to {
			total, counted = total+to-from, to
		}
	}
	return total
}

func (j *judge) twoLeaders(g guarantee.Guarantee, o overlap) *anomaly.Violation {
	what, when := "led", "at "+timespan.InSeconds(o.From)
	if o.first.Shard != "" {
		what = fmt.Sprintf("led %q", sentence.OneLine(o.first.Shard))
	}
	if o.running > 0 {
		when = fmt.Sprintf("for %s from %s", timespan.InSeconds(o.running), timespan.InSeconds(o.From))
	}
	faults := sentence.Faults(j.Run, sentence.Span{From: o.From, To: o.From}, o.first.Node)
	v := &anomaly.Violation{Anomaly: brokenName(g), Node: o.first.Node, Time: o.From, Circumstances: faults}
	v.Sentence = fmt.Sprintf("%s and %s both said that they %s, %s; %s had led since %s%s.",
		o.first.Node, o.second.Node, what, when, o.first.Node, timespan.InSeconds(o.first.From), faults)
	return v
}
