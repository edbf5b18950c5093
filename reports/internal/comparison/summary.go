package comparison

import (
	"fmt"
	"io"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/trial/summary"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// writeSentences writes each system's verdict and sentence, and an empty line.
func (c Comparison) writeSentences(w io.Writer) {
	for _, s := range c.sentences() {
		fmt.Fprintln(w, strings.TrimSpace(summary.Summary{Verdict: s.Status, Reason: s.Name + " " + s.Reason}.String()))
	}
	fmt.Fprintln(w)
}

// Summary writes the short form of the comparison.
func (c Comparison) Summary(w io.Writer, writeTable TableWriter) {
	c.writeSentences(w)
	main := tables(c)[0]
	writeTable(w, main.Header, main.Rows)
	if hint := c.hint(); hint != "" {
		fmt.Fprintln(w, hint)
	}
	view.WriteLines(w, c.untried())
	for _, system := range c.Systems {
		if system.verdict() != checker.NotAsClaimed {
			continue
		}
		fmt.Fprintf(w, "\n%s, seed %d:\n", system.Name, system.worst.Run.Manifest.Seed)
		worst := system.worst.Unclean
		if violations := worst.Result.Foremost(worst.Run.Manifest.Claim); len(violations) > 0 {
			var brief summary.Summary
			brief.Show(worst.Run, violations[0])
			_, witness, _ := strings.Cut(brief.String(), "\n\n") // The verdict is above the table.
			fmt.Fprintln(w, witness)
		}
	}
}

// severity ranks a system's runs, so that a summary shows the one that matters most. It is 0 for
// a valid run that passes.
func severity(result checker.Result) int {
	switch {
	case result.AsClaimed == checker.NotAsClaimed:
		return 3
	case result.AsClaimed != checker.AsClaimed:
		return 2
	case result.Verdict != checker.Valid:
		return 1
	}
	return 0
}
