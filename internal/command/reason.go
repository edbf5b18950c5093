package command

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/reports"
)

// This file words the reason in the last line of the output. Each function explains the same
// outcome that its command derives the exit code from.

// The limits, in characters, of the last line and of an error within it.
const (
	maxReason = 4000
	maxWhy    = 500
)

// runsReason explains the worst outcome among the runs.
func runsReason(runs []reports.Entry) string { return summary.Reason(entries(runs)) }

func entries(runs []reports.Entry) []summary.Entry {
	return xslices.Map(runs, func(run reports.Entry) summary.Entry { return summary.Entry(run) })
}

// campaignReason explains the worst outcome of a campaign's trials.
func campaignReason(tallies []campaign.Tally, missing int) string {
	var trials, broken, undecided int
	var found summary.Unexpected
	var violators, anomalies []string
	for _, t := range tallies {
		trials, broken, undecided = trials+t.Trials, broken+t.Broken, undecided+t.Undecided
		if t.Broken > 0 {
			if len(t.Unexpected) == 0 { // an earlier release recorded the runs, with the worst anomaly first
				t.Unexpected = t.Worst.Anomalies[:min(len(t.Worst.Anomalies), 1)]
			}
			found.Add(t.Cell.Target, t.Unexpected...)
		}
		for _, count := range t.Anomalies {
			violators, anomalies = append(violators, t.Cell.Target), append(anomalies, count.Anomaly)
		}
	}
	known := summary.OnlyKnown(xslices.FlatMap(tallies, func(t campaign.Tally) []checker.Promise { return t.Promises }))
	switch {
	case broken > 0:
		return fmt.Sprintf("%d of %s failed: %s", broken, reports.Counted(trials, "trial"), found)
	case undecided > 0:
		return fmt.Sprintf("%d of %s could not be decided", undecided, reports.Counted(trials, "trial"))
	case missing > 0:
		return "no unexpected violations so far, with " + reports.Counted(missing, "trial") + " still to run"
	case trials == 0:
		return "no trial was run"
	case known != "":
		return known
	case len(anomalies) > 0:
		return summary.OnlyExpected(violators, anomalies)
	}
	return "no violations found in " + reports.Counted(trials, "trial")
}

func runsThatAre(conformance checker.Conformance, runs []reports.Entry) []reports.Entry {
	return xslices.Filter(runs, func(run reports.Entry) bool { return run.Result.AsClaimed == conformance })
}
