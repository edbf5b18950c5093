package comparison

import (
	"cmp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// verdict is the worst of the system's runs. A run that is missing is inconclusive.
func (s System) verdict() checker.Conformance {
	switch {
	case slices.ContainsFunc(s.Runs, func(run Judged) bool { return run.AsClaimed == checker.NotAsClaimed }):
		return checker.NotAsClaimed
	case len(s.Runs) == 0 || len(s.Untried) > 0 || s.AsClaimed.Count < len(s.Runs):
		return checker.Undecided
	}
	return checker.AsClaimed
}

// banner is the verdict of the whole comparison.
func (c Comparison) banner() view.Banner {
	named := func(verdict checker.Conformance) string {
		return view.Foremost(xslices.FilterMap(c.Systems, func(s System) (string, bool) { return s.Name, s.verdict() == verdict }), ", ")
	}
	if failed := named(checker.NotAsClaimed); failed != "" {
		return view.NewBanner(checker.NotAsClaimed, "the claim was violated by "+failed)
	}
	if undecided := named(checker.Undecided); undecided != "" || len(c.Systems) == 0 {
		return view.NewBanner(checker.Undecided, "there is no verdict for "+cmp.Or(undecided, "any system"))
	}
	if slices.ContainsFunc(c.Systems, func(s System) bool { return len(s.undecidedCases()) > 0 }) {
		return view.NewBanner(checker.AsClaimed, "no system broke its claim (what it promises), but some cases are undecided")
	}
	reason := "every system kept its claim (what it promises)"
	stuck := xslices.FilterMap(c.Systems, func(s System) (string, bool) { return s.Name, len(s.casesWithoutFailover()) > 0 })
	if len(stuck) > 0 {
		reason += ", but " + view.Foremost(stuck, ", ") + " had no failover"
	}
	return view.NewBanner(checker.AsClaimed, reason)
}

// sentences describes each system in plain words.
func (c Comparison) sentences() []view.Sentence {
	return xslices.Map(c.Systems, func(s System) view.Sentence {
		return view.Sentence{Banner: view.NewBanner(s.verdict(), s.sentence()+s.reservation()), Name: s.Name}
	})
}

// sentence continues the system's name with what it answered, what it got wrong, and whether it may.
func (s System) sentence() string {
	if len(s.Runs) == 0 {
		return "could not be run."
	}
	clauses := s.anomalyClauses()
	if len(clauses) == 0 {
		titles := xslices.Distinct(xslices.Map(s.shown.Unclean.Result.Foremost(s.Claim), anomaly.Violation.Title))
		clauses = []string{"showed no violations"}
		if isMeasurement(s.shown) {
			clauses[0] = "showed no unexpected violations in the compared runs"
		} else if len(titles) > 0 {
			clauses[0] = "had violations (" + view.Clean(view.Foremost(titles, ", "), 200) + ")"
		}
	}
	clauses = append(s.availabilityClause(), clauses...)
	text := plural.And(clauses)
	if len(clauses) == 2 {
		text = strings.Join(clauses, ", and ")
	}
	switch worst := s.worst; {
	case s.verdict() == checker.NotAsClaimed:
		names := worst.Unclean.Result.Unexpected(worst.Unclean.Run.Manifest.Claim)
		return text + strings.TrimSuffix(". It broke its claim"+origin(worst)+": "+view.Clean(view.Foremost(names, ", "), 300), ": ") + "."
	case worst.Result.AsClaimed != checker.AsClaimed:
		return text + ", but that is not conclusive: " + view.Clean(cmp.Or(worst.Result.Why(), "the checker reached no verdict"), 300) + "."
	case len(s.Untried) > 0:
		return text + ", but " + view.Counted(len(s.Untried), "seed") + " could not be run."
	case s.shown.Result.Verdict == checker.Invalid:
		return text + ", as its claim allows."
	}
	return text + "."
}

// origin says where a run came from, unless it is one of the compared runs.
func origin(entry view.Cleaned) string {
	clock := xslices.Find(entry.Run.Events, func(e history.Event) bool { return e.Case == cases.Clock && e.Type == history.Inject })
	violations := entry.Unclean.Result.Foremost(entry.Unclean.Run.Manifest.Claim)
	onlySinceClock := clock.Type != "" && len(violations) > 0 && violations[0].At() >= clock.Time
	switch {
	case isMeasurement(entry) && !onlySinceClock:
		return " in the run that measured its timing"
	case isClockCase(entry):
		return " with a wrong clock"
	}
	return ""
}

// reservation has sentences that name the cases without a failover, and the undecided ones.
func (s System) reservation() (text string) {
	if stuck := s.casesWithoutFailover(); len(stuck) > 0 {
		titles := xslices.Map(stuck, func(c Case) string { return c.key().title() + " for " + tried(c.NoFailover) })
		text = " It did not fail over: " + strings.Join(titles, "; ") + "."
	}
	if undecided := s.undecidedCases(); len(undecided) > 0 {
		text += " Undecided: " + strings.Join(undecided, "; ") + "."
	}
	return text
}

func (s System) casesWithoutFailover() []Case {
	return xslices.Filter(s.Cases, func(c Case) bool { return c.NoFailover > 0 })
}

func (s System) anomalyClauses() (clauses []string) {
	lossy := xslices.Find(s.Cases, func(c Case) bool { return c.Lost.Certain > 0 && c.Role != wholePhase })
	switch {
	case isOnClocks(lossy.Family) && s.LostCommits.Count == 0:
		clauses = append(clauses, "lost commits with a wrong clock")
	case lossy.LostSeconds.Mean > 0 && !lossy.NoLeader:
		clauses = append(clauses, "lost "+lossy.lostTime()+" of commits ("+lossy.key().title()+")")
	case lossy.Role == cases.Mixed:
		clauses = append(clauses, "lost commits under mixed faults")
	case lossy.Lost.Certain > 0 || s.LostCommits.Count > 0:
		clauses = append(clauses, "lost commits")
	}
	if s.StaleReads.Count > 0 {
		clauses = append(clauses, "returned stale data")
	}
	return clauses
}

// percent formats a share, and marks it if part of the history is unchecked.
func percent(s Share) string {
	if s.AtLeast {
		return "≥ " + view.Percent(s.value())
	}
	return view.Percent(s.value())
}
