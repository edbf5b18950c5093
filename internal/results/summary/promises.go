package summary

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// addPromises adds what the verdict does not say about the promises: the margins of those that held, and why others were
// not checked.
func (s *Summary) addPromises(result checker.Result) {
	if result.Verdict == checker.Invalid {
		s.NameHeld(result.Promises)
	}
	var margins []string
	for _, p := range result.Promises {
		switch {
		case claims.IsKnown(p.Name):
			s.Known = append(s.Known, KnownRow(p, "this trial"))
		case p.Status == checker.Held && p.Detail != "":
			margins = append(margins, p.Name+": "+p.Detail)
		case p.Status != checker.NotChecked || p.Required:
		case p.Named:
			s.NotTested = append(s.NotTested, fmt.Sprintf("%q, because %s", p.Name, p.Detail))
		case p.Name == claims.Kept && result.Verdict == checker.Invalid && s.Verdict == Pass:
			s.NotTested = append(s.NotTested, "whether "+p.Name+", because "+p.Detail)
		}
	}
	s.NotTested = xslices.Distinct(s.NotTested)
	if s.Verdict != Fail {
		s.AddSome("held", margins)
	}
}

// NameHeld adds the promises that the claim names, and that held, to the reason of a pass with allowed violations.
func (s *Summary) NameHeld(promises checker.Promises) {
	names := xslices.FilterMap(promises, func(p checker.Promise) (string, bool) {
		return `"` + p.Name + `"`, p.Named && p.Status == checker.Held
	})
	if s.Verdict == Pass && len(names) > 0 {
		s.Reason += "; " + plural.And(names) + " held"
	}
}

// KnownRow describes the promise of a known finding. Trials names those in which the promise had its status.
func KnownRow(p checker.Promise, trials string) Row {
	finding := claims.KnownKey(p.Name)
	switch p.Status {
	case checker.Broken:
		return Row{Label: "known", Text: finding + " (" + p.Detail + "); seen in " + trials}
	case checker.Held:
		return Row{Label: "not seen", Text: finding + "; it did not occur in " + trials + ", so remove it from the known findings if it is fixed"}
	default:
		return Row{Label: "known", Text: finding + "; not tried, because " + p.Detail}
	}
}

// OnlyKnown explains why trials with known findings pass. It returns "" if none occurred.
func OnlyKnown(promises checker.Promises) string {
	seen := xslices.FilterMap(promises, func(p checker.Promise) (string, bool) {
		return p.Name, p.Status == checker.Broken && claims.IsKnown(p.Name)
	})
	if len(seen) == 0 {
		return ""
	}
	return "no new violations, but " + plural.Count(len(xslices.Distinct(seen)), "known finding") + " occurred"
}
