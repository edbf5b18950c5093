package trial

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// LeftOut returns what the trial did not test of its faults, its data and its client.
func LeftOut(run *history.Run, s statistics.Statistics, firstLoss time.Duration) counts.NotTested {
	return slices.Concat(
		uninjectedFamilies(run), unreachableFamilies(run, firstLoss), untestedFailovers(run, s), notReadBack(run), unreadReplicas(run),
		worldLimits(run), unusedOperations(run),
	)
}

// worldLimits quotes the errors that concern neither a fault nor a node, but what the world could not provide.
func worldLimits(run *history.Run) counts.NotTested {
	return xslices.FilterMap(eventsOf(run, history.Trouble), func(e history.Event) (counts.Untested, bool) {
		return counts.Untested{Text: oneline.Clip(sentence.OneLine(e.Reason), maxLimitBytes)}, e.Family == "" && len(e.Nodes) == 0 && e.Reason != ""
	})
}

const maxLimitBytes = 200

// uninjectedFamilies names the requested families of which no fault was injected.
func uninjectedFamilies(run *history.Run) counts.NotTested {
	var attempted []string
	injected, stopped := map[string]bool{}, run.PhaseBegins(history.Done) == history.Never
	for _, e := range run.Events {
		switch e.Type {
		case history.Inject:
			injected[e.Family] = true
		case history.Skip, history.Trouble:
			if e.Family != "" && !slices.Contains(attempted, e.Family) {
				attempted = append(attempted, e.Family)
			}
		case history.Stop:
			stopped = true
		}
	}
	skipped := xslices.Filter(attempted, func(family string) bool { return !injected[family] })
	untested := counts.NotTested(xslices.Map(skipped, counts.Skipped))
	if allEpisodesPlayed(run) { // They cut links only if they need to.
		return untested
	}
	requested := requestedFamilies(run.Manifest)
	for _, family := range history.Families {
		if _, found := requested[family.Name]; found && !stopped && !injected[family.Name] && !slices.Contains(attempted, family.Name) {
			untested = append(untested, counts.Untested{Text: "the run ended before some fault families were due", Family: family.Name})
		}
	}
	return untested
}

// unreachableFamilies names the families whose faults were injected, but could not have an effect.
func unreachableFamilies(run *history.Run, firstLoss time.Duration) (untested counts.NotTested) {
	return xslices.FilterMap(coverFamilies(run, firstLoss), func(family *familyCoverage) (counts.Untested, bool) {
		return counts.Unreached(family.Name), family.Faults > 0 && family.Reach == counts.Unreachable
	})
}
