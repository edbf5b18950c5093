package summary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/promises"
)

// Reason explains the worst verdict among the runs.
func Reason(runs []Entry) string {
	failed, undecided := those(Fail, runs), those(Inconclusive, runs)
	var violators, anomalies []string
	for _, run := range runs {
		for _, v := range run.Result.Violations {
			violators, anomalies = append(violators, run.Run.Manifest.System()), append(anomalies, string(v.Anomaly))
		}
	}
	known := OnlyKnown(xslices.FlatMap(runs, func(run Entry) []checker.Promise { return run.Result.Promises }))
	switch {
	case len(runs) == 0:
		return "nothing was checked"
	case len(failed) > 0:
		var found Unexpected
		for _, run := range failed {
			found.Add(run.Run.Manifest.System(), run.Result.Unexpected(run.Run.Manifest.Claim)...)
			found.Merge(run.Run.Manifest.System(), run.Result.Foremost(run.Run.Manifest.Claim)...)
		}
		return ofSeveral(len(failed), len(runs), "runs failed") + found.String()
	case len(undecided) > 0:
		first := undecided[0]
		why := cmp.Or(first.Result.Why(), "the checker reached no verdict")
		if promises.TestedTooLittle(first.Result.PromisesFor(first.Run.Manifest.Claim)) {
			why = "the run tested too little: " + why
		}
		if OnlyKnown(first.Result.Promises) != "" && promises.OnlyUnexercised(first.Result.Promises) {
			why = "a known finding kept this trial from checking the rest; a hunt avoids it. " + why
		}
		if len(runs) > 1 {
			why = first.Run.Manifest.System() + ": " + why
		}
		return ofSeveral(len(undecided), len(runs), "runs could not be decided") + why
	case len(runs) == 1 && runs[0].Result.NotRecurred(runs[0].Run.Manifest) != "":
		return runs[0].Result.NotRecurred(runs[0].Run.Manifest) + ", which does not show that it is fixed"
	case known != "":
		return known
	case len(anomalies) > 0:
		return OnlyExpected(violators, anomalies)
	case len(runs) == 1 && driverrun.IsScenario(runs[0].Run.Manifest):
		return "no violations found in " + plural.Count(driverrun.Counted(runs[0].Run, driverrun.Steps), "step")
	case len(runs) == 1 && driverrun.IsUnloaded(runs[0].Run.Manifest):
		return "no violations found in what the nodes reported"
	case len(runs) == 1 && runs[0].Run.Manifest.Drivers == history.DrivenAlone:
		return "the drivers' own checks found nothing in " + plural.Count(runs[0].Result.Statistics.Operations, "run")
	case len(runs) == 1:
		return "no violations found in " + plural.Count(runs[0].Result.Statistics.Operations, "operation")
	}
	return "no violations found in " + plural.Count(len(runs), "run")
}

// Unexpected collects what contradicts the claim of each system.
type Unexpected struct {
	systems []string
	names   map[string][]string // by system
}

// Add records violations of a system.
func (u *Unexpected) Add(system string, names ...string) {
	if u.names == nil {
		u.names = map[string][]string{}
	}
	u.systems = xslices.Distinct(append(u.systems, system))
	u.names[system] = xslices.Distinct(append(u.names[system], names...))
}

// Merge replaces two names by one wherever a violation of the system both breaks a guarantee and shows an anomaly.
func (u *Unexpected) Merge(system string, violations ...anomaly.Violation) {
	for _, v := range violations {
		guarantee := strings.TrimPrefix(string(v.Anomaly), identity.Broken)
		names := u.names[system]
		i := slices.Index(names, claims.IsBroken(guarantee))
		if v.Shows == "" || i < 0 {
			continue
		}
		names[i] = fmt.Sprintf("%s, so %s", v.Shows, names[i])
		u.names[system] = slices.DeleteFunc(names, func(name string) bool { return name == string(v.Shows) })
	}
}

// String names every system and every kind of violation.
func (u Unexpected) String() string {
	return plural.And(xslices.Map(u.systems, func(system string) string {
		switch names := u.names[system]; len(names) {
		case 0:
			return system + " contradicts its claim"
		case 1:
			return fmt.Sprintf("%s has an unexpected violation (%s)", system, names[0])
		default:
			separator := ", "
			if strings.Contains(strings.Join(names, ""), separator) {
				separator = "; "
			}
			return fmt.Sprintf("%s has unexpected violations (%s)", system, strings.Join(names, separator))
		}
	}))
}

// OnlyExpected explains why runs with these anomalies pass.
func OnlyExpected(systems, anomalies []string) string {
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

func those(verdict string, runs []Entry) []Entry {
	return xslices.Filter(runs, func(run Entry) bool { return Verdict(run.Result.AsClaimed) == verdict })
}
