package failedrun

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// maxSuspects is the number of episodes, or of other faults, that are first replayed alone.
const maxSuspects = 2

// hunches returns the sets of events that a search tries first. They have only the faults of the suspects, and the events
// that are no faults.
func hunches(events []event) (sets [][]int) {
	var suspects []event
	for _, e := range events {
		isNew := e.faults != nil && !slices.ContainsFunc(suspects, func(s event) bool { return belongsTo(e, s, events) })
		if isNew && len(suspects) < maxSuspects {
			suspects = append(suspects, e)
		}
	}
	with := func(isKept func(event) bool) []int {
		return xslices.Filter(xslices.Indices[int](len(events)), func(i int) bool { return events[i].faults == nil || isKept(events[i]) })
	}
	add := func(suspects ...event) {
		belongs := func(e event) bool {
			return slices.ContainsFunc(suspects, func(s event) bool { return belongsTo(e, s, events) })
		}
		sets = append(sets, with(func(e event) bool { return belongs(e) && !e.faults.IsIncidental() }), with(belongs))
	}
	for _, suspect := range suspects {
		add(suspect)
	}
	if len(suspects) > 1 { // One may have done the harm, and the other shown it.
		add(suspects...)
	}
	return sets
}

// belongsTo reports whether a fault is replayed with a suspect. An episode needs its other parts, and the next promotions,
// which read its victims. A linked fault outside an episode needs the linked ones that were in force with it.
func belongsTo(e, suspect event, all []event) bool {
	own, other := e.part(), suspect.part()
	switch {
	case other.Episode == 0 || own.Episode == 0:
		return e.isLinked() && suspect.isLinked() && e.faults[0].Meets(suspect.faults[0]) || cause.Together(e.faults[0], suspect.faults[0])
	case own.Purpose != episode.Promotions:
		return cause.Together(e.faults[0], suspect.faults[0])
	}
	isEarlierPromotion := func(between event) bool {
		part := between.part()
		return part.Purpose == episode.Promotions && other.Episode <= part.Episode && part.Episode < own.Episode
	}
	return other.Episode <= own.Episode && !slices.ContainsFunc(all, isEarlierPromotion)
}

// parts returns the parts of episodes that a replay with the kept events plays.
//
// A part that has injected nothing is no event, but may have taken time. It is played as long as its episode is.
func (c *Case) parts(events []event, kept []int) []episode.Part {
	parts, omitted := []episode.Part{}, []episode.Part{}
	firstChanged := len(c.Run.Events) // more than any episode
	for i, e := range events {
		switch part := e.part(); {
		case part == episode.Part{}:
		case slices.Contains(kept, i):
			parts = append(parts, part)
		default:
			omitted, firstChanged = append(omitted, part), min(firstChanged, part.Episode)
		}
	}
	for _, e := range c.Run.Events {
		if cue.Of(e) != cue.End || e.Time > c.At() {
			continue
		}
		doesHarm := func(p episode.Part) bool { return p.Episode == e.Episode && p.Purpose != episode.Promotions }
		if e.Episode >= firstChanged && !slices.ContainsFunc(parts, doesHarm) {
			continue
		}
		for _, purpose := range []episode.Purpose{episode.Prelude, episode.Second, episode.Outage, episode.Crashes} {
			if part := (episode.Part{Episode: e.Episode, Purpose: purpose}); !slices.Contains(omitted, part) {
				parts = append(parts, part)
			}
		}
	}
	return parts
}

// firstEpisode returns when the run's first episode began. From then on, a replay that leaves out events has other times.
// It returns false if the run's faults follow a clock.
func (c *Case) firstEpisode() (at time.Duration, found bool) {
	first := xslices.Find(c.Run.Events, func(e history.Event) bool { return cue.Of(e) == cue.Begin && e.Episode > 0 })
	return first.Time, first.Episode > 0 && !c.Run.Manifest.Replayed
}

// singleOutCrashes reduces each kept series of crashes to the one that did the harm. A replay that is exact until it stops
// crashing fails if the harm was done by then. If the violation is a crash itself, the evidence already shows which it followed.
func (r *replayers) singleOutCrashes(c *Case, found *findings) {
	for _, i := range found.kept {
		series := &found.events[i]
		crashes := xslices.Filter(series.faults, func(f cause.Fault) bool { return f.Of().Ends })
		if series.part().Purpose != episode.Crashes || len(crashes) < 2 {
			continue
		}
		if len(c.Violation.Witness) == 0 || found.need(i) < likelierThanNot {
			continue
		}
		if inTime := xslices.Filter(crashes, func(f cause.Fault) bool { return !f.TooEarly }); len(inTime) > 0 {
			crashes = inTime // An earlier one can only have harmed other data.
		}
		slices.SortFunc(crashes, func(a, b cause.Fault) int { return cmp.Compare(a.Begin, b.Begin) })
		played := xslices.Filter(xslices.Indices[int](len(found.events)), func(other int) bool {
			return found.events[other].faults == nil || found.events[other].begins <= series.acts || slices.Contains(found.kept, other)
		})
		plan := c.shortestPlan(found.events)
		plan.Only = c.selection(found.events, played)
		harmful := sort.Search(len(crashes)-1, func(last int) bool {
			plan.Only.LastCrash = crashes[last].Fault
			found.replays++
			failed, _ := r.recurs(c, plan)
			return failed
		})
		if r.ctx.Err() == nil {
			series.faults = series.faults.SingleOut(crashes[harmful].Fault)
		}
	}
}
