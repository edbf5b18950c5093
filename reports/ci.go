package reports

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/jstemmer/go-junit-report/v2/junit"
	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/renderer"
	"github.com/olekukonko/tablewriter/tw"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/github"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// JUnit writes a test case for each run, in the XML that CI servers read. What is not as claimed is
// a failure, and what is undecided an error, as neither is a pass.
func JUnit(w io.Writer, entries ...Entry) error {
	suite := junit.Testsuite{Name: "rashomon"}
	var total time.Duration
	for _, e := range entries {
		shown := enter(e)
		manifest := shown.Run.Manifest
		test := junit.Testcase{
			Name: fmt.Sprintf("%s seed %d", shown.Name(), manifest.Seed), Classname: manifest.Workload,
			Time: fmt.Sprintf("%.3f", view.End(shown).Seconds()),
		}
		if why := troubled(shown); why != nil {
			said := &junit.Result{Message: headline(e), Type: strings.ToLower(summary.Inconclusive), Data: strings.Join(append(why, again(shown)...), "\n")}
			if shown.Result.AsClaimed == checker.NotAsClaimed {
				said.Type = anomalyOf(shown)
				test.Failure = said
			} else {
				test.Error = said
			}
		}
		suite.AddTestcase(test)
		total += view.End(shown)
	}
	suite.Time = fmt.Sprintf("%.3f", total.Seconds()) // The library writes the attribute even if it is empty.
	all := junit.Testsuites{}
	all.AddSuite(suite)
	return all.WriteXML(w)
}

// headline returns the reason for a run's verdict, in one short line.
func headline(e Entry) string {
	const limit = 200
	return Clean(summary.Reason([]summary.Entry{summary.Entry(e)}), limit)
}

// anomalyOf returns the name of a failed run's foremost violation.
func anomalyOf(e view.Cleaned) string {
	violations, _ := e.Violations(1)
	if len(violations) == 0 {
		return e.Result.Judgement()
	}
	return string(cmp.Or(violations[0].Shows, violations[0].Anomaly))
}

// Annotations writes what GitHub's runners show beside a change: an error for each run that is not
// as claimed, and a warning for each that is undecided. An error of w is not reported.
func Annotations(w io.Writer, entries ...Entry) {
	for _, e := range entries {
		shown := enter(e)
		if why := troubled(shown); why != nil {
			level := github.Warning
			if shown.Result.AsClaimed == checker.NotAsClaimed {
				level = github.Error
			}
			github.Annotate(w, level, view.VerdictLine(shown), strings.Join(append(why, again(shown)...), "\n"))
		}
	}
}

// Markdown writes each run's verdict, violations and figures, as GitHub shows them on a job's page.
// An error of w is not reported.
func Markdown(w io.Writer, entries ...Entry) {
	for _, e := range entries {
		shown := enter(e)
		fmt.Fprintf(w, "### %s\n\n", github.Plain(view.VerdictLine(shown)))
		for _, sentence := range troubled(shown) {
			fmt.Fprintf(w, "- %s\n", github.Plain(sentence))
		}
		fmt.Fprintln(w)
		table := tablewriter.NewTable(w, tablewriter.WithRenderer(renderer.NewMarkdown()), tablewriter.WithHeaderAutoFormat(tw.Off), tablewriter.WithRowAutoWrap(tw.WrapNone),
			tablewriter.WithHeaderAlignment(tw.AlignLeft), tablewriter.WithRowAlignment(tw.AlignLeft))
		table.Header([]string{"metric", github.Plain(shown.Name())})
		for _, row := range view.Rows(shown) {
			_ = table.Append([]string{github.Plain(row[0]), github.Plain(row[1])}) // fails only where w does
		}
		_ = table.Render()
		for _, line := range again(shown) {
			fmt.Fprintf(w, "\n    %s\n", line)
		}
		fmt.Fprintln(w)
	}
}

// troubled says why a run is no pass: its violations, or else what is unknown. It is nil for one
// that is as claimed.
func troubled(e view.Cleaned) (sentences []string) {
	if e.Result.AsClaimed == checker.AsClaimed {
		return nil
	}
	violations, all := e.Violations(view.TextViolations)
	sentences = xslices.Map(violations, func(v view.Explained) string { return summary.Name(v.Violation) + ": " + v.Sentence })
	if more := all - len(violations); more > 0 {
		sentences = append(sentences, "… and "+Counted(more, "more violation"))
	}
	if sentences == nil || e.Result.AsClaimed != checker.NotAsClaimed { // allowed violations are not the reason
		sentences = []string{cmp.Or(Clean(e.Unclean.Result.Why(), 900), summary.Judgement(e.Result)) + "."}
	}
	return sentences
}

// again is how to repeat a run, and where its report is.
func again(e view.Cleaned) (lines []string) {
	if command := e.Run.Manifest.Command; command != "" {
		lines = append(lines, "reproduce: "+command)
	}
	if dir := e.Run.Dir; dir != "" {
		lines = append(lines, "report: "+dir+"/"+history.ReportFile)
	}
	return lines
}
