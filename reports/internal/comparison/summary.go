package comparison

import (
	"fmt"
	"io"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// Summary writes the short form of the comparison.
func (c Comparison) Summary(w io.Writer, writeTable TableWriter) {
	main := tables(c)[0]
	writeTable(w, main.Header, main.Rows)
	if hint := c.hint(); hint != "" {
		fmt.Fprintln(w, hint)
	}
	view.WriteLines(w, c.untried())
	for _, system := range c.Systems {
		if len(system.Runs) == 0 || severity(system.worst.Result) == 0 {
			continue
		}
		line := view.VerdictLine(system.worst)
		if len(system.Runs) > 1 {
			line = fmt.Sprintf("seed %d: %s", system.worst.Run.Manifest.Seed, line)
		}
		fmt.Fprintf(w, "\n%s\n", line)
		violations, _ := system.worst.Violations(1)
		for _, violation := range violations {
			view.WriteViolation(w, system.worst, violation)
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
