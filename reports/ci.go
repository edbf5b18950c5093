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
			said := &junit.Result{Message: why[0], Type: shown.Result.Judgement(), Data: strings.Join(append(why[1:], again(shown)...), "\n")}
			if shown.Result.AsClaimed == checker.NotAsClaimed {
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

// Annotations writes what GitHub's runners show beside a change: an error for each run that is not
// as claimed, and a warning for each that is undecided. An error of w is not reported.
func Annotations(w io.Writer, entries ...Entry) {
	// https://docs.github.com/en/actions/reference/workflows-and-actions/workflow-commands
	message := strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	title := strings.NewReplacer("%", "%25", ":", "%3A", ",", "%2C")
	for _, e := range entries {
		shown := enter(e)
		if why := troubled(shown); why != nil {
			command := "warning"
			if shown.Result.AsClaimed == checker.NotAsClaimed {
				command = "error"
			}
			fmt.Fprintf(w, "::%s title=%s::%s\n", command, title.Replace(view.VerdictLine(shown)), message.Replace(strings.Join(append(why, again(shown)...), "\n")))
		}
	}
}

// Markdown writes each run's verdict, violations and figures, as GitHub shows them on a job's page.
// An error of w is not reported.
func Markdown(w io.Writer, entries ...Entry) {
	for _, e := range entries {
		shown := enter(e)
		fmt.Fprintf(w, "### %s\n\n", plainMarkdown.Replace(view.VerdictLine(shown)))
		for _, sentence := range troubled(shown) {
			fmt.Fprintf(w, "- %s\n", plainMarkdown.Replace(sentence))
		}
		fmt.Fprintln(w)
		table := tablewriter.NewTable(w, tablewriter.WithRenderer(renderer.NewMarkdown()), tablewriter.WithHeaderAutoFormat(tw.Off), tablewriter.WithRowAutoWrap(tw.WrapNone),
			tablewriter.WithHeaderAlignment(tw.AlignLeft), tablewriter.WithRowAlignment(tw.AlignLeft))
		table.Header([]string{"metric", plainMarkdown.Replace(shown.Name())})
		for _, row := range view.Rows(shown) {
			_ = table.Append([]string{plainMarkdown.Replace(row[0]), plainMarkdown.Replace(row[1])}) // fails only where w does
		}
		_ = table.Render()
		for _, line := range again(shown) {
			fmt.Fprintf(w, "\n    %s\n", line)
		}
		fmt.Fprintln(w)
	}
}

// plainMarkdown takes their meaning from characters that have one.
var plainMarkdown = strings.NewReplacer("<", "&lt;", "&", "&amp;", "|", "\\|", "*", "\\*", "_", "\\_", "`", "\\`", "[", "\\[", "!", "\\!", "~", "\\~", "\\", "\\\\")

// troubled says why a run is no pass: its violations, or else what is unknown. It is nil for one
// that is as claimed.
func troubled(e view.Cleaned) (sentences []string) {
	if e.Result.AsClaimed == checker.AsClaimed {
		return nil
	}
	violations, all := e.Violations(view.TextViolations)
	sentences = xslices.Map(violations, func(v view.Explained) string { return v.Title() + ": " + v.Sentence })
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
