package comparison

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// The shares of answered operations from which a system "kept answering", and up to which it "stopped answering".
const (
	keptAnswering    = 0.95
	stoppedAnswering = 0.05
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
	return view.NewBanner(checker.AsClaimed, "every system kept its claim (what it promises)")
}

// sentences describes each system in plain words.
func (c Comparison) sentences() []view.Sentence {
	return xslices.Map(c.Systems, func(s System) view.Sentence {
		return view.Sentence{Banner: view.NewBanner(s.verdict(), s.sentence()), Name: s.Name}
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
		if len(titles) > 0 {
			clauses[0] = "had violations (" + view.Clean(view.Foremost(titles, ", "), 200) + ")"
		}
	}
	if s.served().Of > 0 {
		clauses = slices.Insert(clauses, 0, s.availabilityClause())
	}
	text := plural.And(clauses)
	if len(clauses) == 2 {
		text = strings.Join(clauses, ", and ")
	}
	switch worst := s.worst; {
	case s.verdict() == checker.NotAsClaimed:
		names := worst.Unclean.Result.Unexpected(worst.Unclean.Run.Manifest.Claim)
		return text + strings.TrimSuffix(". It broke its claim: "+view.Clean(view.Foremost(names, ", "), 300), ": ") + "."
	case worst.Result.AsClaimed != checker.AsClaimed:
		return text + ", but that is not conclusive: " + view.Clean(cmp.Or(worst.Result.Why(), "the checker reached no verdict"), 300) + "."
	case len(s.Untried) > 0:
		return text + ", but " + view.Counted(len(s.Untried), "seed") + " could not be run."
	case s.shown.Result.Verdict == checker.Invalid:
		return text + ", as its claim allows."
	}
	return text + "."
}

func (s System) availabilityClause() string {
	where := "during faults"
	if s.Minority.Of > 0 {
		where = "on the minority side"
	}
	switch answered := s.served().value(); {
	case answered >= keptAnswering:
		return "kept answering " + where
	case answered <= stoppedAnswering:
		return "stopped answering " + where
	default:
		return fmt.Sprintf("answered %s of requests %s", view.Percent(answered), where)
	}
}

func (s System) anomalyClauses() (clauses []string) {
	add := func(verb string, share Share, of string) {
		if share.Count > 0 && share.Of > 0 {
			clauses = append(clauses, verb+" "+percent(share)+" of "+of)
		}
	}
	add("lost", s.LostCommits, "writes")
	add("returned stale data in", s.StaleReads, "reads")
	return clauses
}

// percent formats a share, and marks it if part of the history is unchecked.
func percent(s Share) string {
	if s.AtLeast {
		return "≥ " + view.Percent(s.value())
	}
	return view.Percent(s.value())
}

// charts shows what the systems answered, and what they got wrong.
func (c Comparison) charts() []view.Chart {
	answered := c.chart("Requests answered during faults", "ok", func(s System) Share { return s.During })
	if slices.ContainsFunc(c.Systems, func(s System) bool { return s.Minority.Of > 0 }) {
		answered = c.chart("Requests answered on the minority side", "ok", func(s System) Share { return s.Minority })
	}
	return []view.Chart{
		answered,
		c.chart("Acknowledged writes that were lost", "bad-edge", func(s System) Share { return s.LostCommits }),
		c.chart("Reads that returned stale data", "failed", func(s System) Share { return s.StaleReads }),
	}
}

func (c Comparison) chart(title, colour string, of func(System) Share) view.Chart {
	return view.Chart{Title: title, Colour: colour, Bars: xslices.Map(c.Systems[:min(len(c.Systems), maxBars)], func(s System) view.ChartBar {
		share, bar := of(s), view.ChartBar{Label: s.Name, Value: "not measured"}
		if share.Of > 0 {
			bar.Value, bar.Length = percent(share), 100*share.value()
		}
		if share.Interval != nil {
			bar.Low, bar.High = 100*share.Low, 100*share.High
		}
		return bar
	})}
}
