// Package systemtest has what other packages know about the tests of a rashomontest.System.
package systemtest

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// InGo returns a summary that names the fields of a Go test in place of the command's flags for timeouts. OfSystem says
// whether the test has a System, or a target that is written by hand.
func InGo(s summary.Summary, ofSystem bool) summary.Summary {
	owner := "Defaults"
	if ofSystem {
		owner = "System"
	}
	var pairs []string
	for _, field := range []string{"Start", "Ready", "Recovery", "Failover", "Settle"} {
		for _, before := range []string{"raise ", ", or ", "("} { // A node's log may name a flag of its own.
			pairs = append(pairs, before+"--"+strings.ToLower(field)+"-timeout", before+owner+".Timeouts."+field)
		}
	}
	reword := strings.NewReplacer(pairs...).Replace
	s.Reason, s.Sentence, s.Advice = reword(s.Reason), reword(s.Sentence), reword(s.Advice)
	s.NotTested = xslices.Map(s.NotTested, reword)
	s.Rows = xslices.Map(s.Rows, func(row summary.Row) summary.Row { return summary.Row{Label: row.Label, Text: reword(row.Text)} })
	return s
}

// Advice returns the rows that a System's author needs besides the result, whose own advice is for the command line.
func Advice(result checker.Result) (rows []summary.Row) {
	add := func(text string) { rows = append(rows, summary.Row{Label: "in this test", Text: text}) }
	failed, undecided := result.AsClaimed == checker.NotAsClaimed, result.AsClaimed == checker.Undecided
	if undecided && result.KeysUnknown > 0 {
		add("for a smaller search, return rashomontest.Definite errors where possible; with a Model, also set ReadOnly, and use Draw.Key or RunKey")
	}
	missedDisks := func(f history.Family) bool {
		return f.OnDisks() && slices.Contains(result.NotTested, counts.Unreached(f.Name))
	}
	if !failed && slices.ContainsFunc(history.Families, missedDisks) {
		add("store data in Node.Data, or mount a container's volume at the data directory")
	}
	return rows
}
