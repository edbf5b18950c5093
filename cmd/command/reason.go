package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/campaign"
	"github.com/rashomon-io/rashomon/reports"
)

// This file words the reason in the last line of the output. Each function explains the same
// outcome that its command derives the exit code from.

// runsReason explains the worst outcome among the runs.
func runsReason(runs []reports.Entry) string {
	var failed, undecided []reports.Entry
	var violators, anomalies []string
	for _, run := range runs {
		switch run.Result.AsClaimed {
		case checker.NotAsClaimed:
			failed = append(failed, run)
		case checker.Undecided:
			undecided = append(undecided, run)
		}
		for _, v := range run.Result.Violations {
			violators, anomalies = append(violators, run.Run.Manifest.System()), append(anomalies, string(v.Anomaly))
		}
	}
	switch {
	case len(runs) == 0:
		return "nothing was checked"
	case len(failed) > 0:
		var found []string
		for _, run := range failed {
			found = append(found, unexpected(run.Run.Manifest.System(), firstViolation(run)))
		}
		return ofSeveral(len(failed), len(runs), "runs failed") + enumerate(found)
	case len(undecided) > 0:
		first := undecided[0]
		why := cmp.Or(first.Result.Why(), "the checker reached no verdict")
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

// firstViolation names the most important violation of a run that is not as claimed.
func firstViolation(run reports.Entry) string {
	for _, g := range run.Result.Guarantees {
		if g.Violation != nil {
			return fmt.Sprintf("the guarantee %q is broken", g.Guarantee)
		}
	}
	if all := run.Result.Foremost(run.Run.Manifest.Claim); len(all) > 0 {
		return all[0].Title()
	}
	return run.Result.Judgement()
}

// campaignReason explains the worst outcome of a campaign's trials.
func campaignReason(tallies []campaign.Tally, missing int) string {
	var trials, broken, undecided int
	var found, violators, anomalies []string
	for _, t := range tallies {
		trials, broken, undecided = trials+t.Trials, broken+t.Broken, undecided+t.Undecided
		if t.Broken > 0 && len(t.Worst.Anomalies) > 0 {
			found = append(found, unexpected(t.Cell.Target, t.Worst.Anomalies[0]))
		}
		for _, count := range t.Anomalies {
			violators, anomalies = append(violators, t.Cell.Target), append(anomalies, count.Anomaly)
		}
	}
	switch {
	case broken > 0:
		return fmt.Sprintf("%d of %s failed: %s", broken, reports.Counted(trials, "trial"), enumerate(found))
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
func (f findings) reason() string {
	var found, expected []string
	for _, finding := range f.Findings {
		if finding.Expected {
			expected = append(expected, finding.Title())
		} else {
			found = append(found, finding.Title())
		}
	}
	trials := reports.Counted(f.Trials, "trial")
	switch {
	case len(found) > 0:
		return unexpected(f.Target, enumerate(found))
	case f.Interrupted:
		return "interrupted after " + trials + " without an unexpected violation"
	case f.Trials == 0:
		return "no trial was run"
	case len(f.Undecided) > 0:
		return fmt.Sprintf("%d of %s could not be decided", total(f.Undecided), trials)
	case f.Trials == total(f.Vacuous):
		return "every trial was vacuous: it tested too little to count as a pass"
	case len(expected) > 0:
		return onlyExpected([]string{f.Target}, expected)
	}
	return "no violations found in " + trials
}

func unexpected(system, violation string) string {
	return fmt.Sprintf("%s has an unexpected violation (%s)", system, violation)
}

// onlyExpected explains why "INVALID, as claimed" is a pass.
func onlyExpected(systems, anomalies []string) string {
	verb := "does"
	if slices.ContainsFunc(systems, func(name string) bool { return name != systems[0] }) {
		verb = "do"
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

// enumerate joins the first few distinct items and counts the others.
func enumerate(items []string) string {
	const limit = 3
	var distinct []string
	for _, item := range items {
		if !slices.Contains(distinct, item) {
			distinct = append(distinct, item)
		}
	}
	if more := len(distinct) - limit; more > 0 {
		distinct = append(distinct[:limit], fmt.Sprintf("%d more", more))
	}
	if last := len(distinct) - 1; last > 0 {
		return strings.Join(distinct[:last], ", ") + " and " + distinct[last]
	}
	return strings.Join(distinct, "")
}
