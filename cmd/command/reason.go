package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/harness/campaign"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports"
)

// This file words the reason in the last line of the output. Each function explains the same
// outcome that its command derives the exit code from.

// The limits, in characters, of the last line and of the reason for an inconclusive run within it.
const (
	maxReason = 4000
	maxWhy    = 500
)

// runsReason explains the worst outcome among the runs, and adds the caveats of all.
func runsReason(runs []reports.Entry) string {
	caveats := xslices.FlatMap(runs, func(run reports.Entry) []counts.Caveat { return run.Result.Caveats })
	return counts.Caveats(caveats).Qualify(runsOutcome(runs))
}

func runsOutcome(runs []reports.Entry) string {
	failed, undecided := runsThatAre(checker.NotAsClaimed, runs), runsThatAre(checker.Undecided, runs)
	var violators, anomalies []string
	for _, run := range runs {
		for _, v := range run.Result.Violations {
			violators, anomalies = append(violators, run.Run.Manifest.System()), append(anomalies, string(v.Anomaly))
		}
	}
	switch {
	case len(runs) == 0:
		return "nothing was checked"
	case len(failed) > 0:
		var found unexpected
		for _, run := range failed {
			found.add(run.Run.Manifest.System(), run.Result.Unexpected(run.Run.Manifest.Claim)...)
		}
		return ofSeveral(len(failed), len(runs), "runs failed") + found.String()
	case len(undecided) > 0:
		first := undecided[0]
		why := cmp.Or(reports.Clean(first.Result.Why(), maxWhy), "the checker reached no verdict")
		if len(runs) > 1 {
			why = first.Run.Manifest.System() + ": " + why
		}
		return ofSeveral(len(undecided), len(runs), "runs could not be decided") + why
	case len(runs) == 1 && runs[0].Result.NotRecurred(runs[0].Run.Manifest) != "":
		return runs[0].Result.NotRecurred(runs[0].Run.Manifest)
	case len(anomalies) > 0:
		return onlyExpected(violators, anomalies)
	case len(runs) == 1:
		return "no violations found in " + reports.Counted(runs[0].Result.Statistics.Operations, "operation")
	}
	return "no violations found in " + reports.Counted(len(runs), "run")
}

// campaignReason explains the worst outcome of a campaign's trials, and adds the caveats of all cells.
func campaignReason(tallies []campaign.Tally, missing int) string {
	caveats := xslices.FlatMap(tallies, func(t campaign.Tally) []counts.Caveat { return t.Caveats })
	return counts.Caveats(caveats).Qualify(campaignOutcome(tallies, missing))
}

func campaignOutcome(tallies []campaign.Tally, missing int) string {
	var trials, broken, undecided int
	var found unexpected
	var violators, anomalies []string
	for _, t := range tallies {
		trials, broken, undecided = trials+t.Trials, broken+t.Broken, undecided+t.Undecided
		if t.Broken > 0 {
			if len(t.Unexpected) == 0 { // an earlier release recorded the runs, with the worst anomaly first
				t.Unexpected = t.Worst.Anomalies[:min(len(t.Worst.Anomalies), 1)]
			}
			found.add(t.Cell.Target, t.Unexpected...)
		}
		for _, count := range t.Anomalies {
			violators, anomalies = append(violators, t.Cell.Target), append(anomalies, count.Anomaly)
		}
	}
	switch {
	case broken > 0:
		return fmt.Sprintf("%d of %s failed: %s", broken, reports.Counted(trials, "trial"), found)
	case undecided > 0:
		return fmt.Sprintf("%d of %s could not be decided", undecided, reports.Counted(trials, "trial"))
	case missing > 0:
		return "no unexpected violations so far, with " + reports.Counted(missing, "trial") + " still to run"
	case trials == 0:
		return "no trial was run"
	case len(anomalies) > 0:
		return onlyExpected(violators, anomalies)
	}
	return "no violations found in " + reports.Counted(trials, "trial")
}

// reason explains the outcome that conclude returns.
func (f findings) reason() string { return f.Caveats.Qualify(f.outcome()) }

func (f findings) outcome() string {
	var found unexpected
	var expected []string
	for _, finding := range f.Findings {
		if finding.Expected {
			expected = append(expected, finding.Title())
		} else {
			found.add(f.Target, f.Unexpected...)
		}
	}
	trials := reports.Counted(f.Trials, "trial")
	switch {
	case len(found.systems) > 0:
		return found.String()
	case f.Interrupted:
		return "interrupted after " + trials + " without an unexpected violation"
	case f.Trials == 0:
		return "no trial was run"
	case len(f.Undecided) > 0:
		return fmt.Sprintf("%d of %s could not be decided", frequency.Total(f.Undecided), trials)
	case f.Trials == frequency.Total(f.Vacuous):
		return "every trial was vacuous: it tested too little to count as a pass"
	case len(expected) > 0:
		return onlyExpected([]string{f.Target}, append(expected, frequency.Ranked(f.Allowed)...))
	}
	return "no violations found in " + trials
}

// unexpected collects what contradicts the claim of each system.
type unexpected struct {
	systems []string
	names   map[string][]string // by system
}

func (u *unexpected) add(system string, names ...string) {
	if u.names == nil {
		u.names = map[string][]string{}
	}
	u.systems = xslices.Distinct(append(u.systems, system))
	u.names[system] = xslices.Distinct(append(u.names[system], names...))
}

// String names every system and every kind of violation.
func (u unexpected) String() string {
	return plural.And(xslices.Map(u.systems, func(system string) string {
		switch names := u.names[system]; len(names) {
		case 0:
			return system + " contradicts its claim"
		case 1:
			return fmt.Sprintf("%s has an unexpected violation (%s)", system, names[0])
		default:
			return fmt.Sprintf("%s has unexpected violations (%s)", system, strings.Join(names, ", "))
		}
	}))
}

// onlyExpected explains why "INVALID, as claimed" is a pass.
func onlyExpected(systems, anomalies []string) string {
	verb := "does"
	if slices.ContainsFunc(systems, func(name string) bool { return name != systems[0] }) {
		verb = "do"
	}
	if slices.Index(xslices.Distinct(anomalies), string(anomaly.LostCommit)) >= maxEnumerated { // it must not be one of "2 more"
		anomalies = append([]string{string(anomaly.LostCommit)}, anomalies...)
	}
	return fmt.Sprintf("the violations found (%s) are expected, because %s %s not claim to prevent them",
		enumerate(anomalies), enumerate(systems), verb)
}

// ofSeveral returns a prefix such as "2 of 5 runs failed: ", or nothing if there is only one run.
func ofSeveral(n, all int, what string) string {
	if all == 1 {
		return ""
	}
	return fmt.Sprintf("%d of %d %s: ", n, all, what)
}

// maxEnumerated is the number of items that enumerate names.
const maxEnumerated = 3

// enumerate joins the first few distinct items and counts the others.
func enumerate(items []string) string {
	items = xslices.Distinct(items)
	if more := len(items) - maxEnumerated; more > 0 {
		items = append(items[:maxEnumerated], fmt.Sprintf("%d more", more))
	}
	return plural.And(items)
}

func runsThatAre(conformance checker.Conformance, runs []reports.Entry) []reports.Entry {
	return xslices.Filter(runs, func(run reports.Entry) bool { return run.Result.AsClaimed == conformance })
}
