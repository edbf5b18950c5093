package view

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
)

// WriteViolations writes up to limit violations: a sentence, then the
// operations that prove it, which some do not need: a node that ended by itself.
func WriteViolations(w io.Writer, entry Cleaned, limit int) {
	violations, all := entry.Violations(limit)
	for _, violation := range violations {
		fmt.Fprintln(w)
		WriteViolation(w, entry, violation)
	}
	if more := all - len(violations); more > 0 {
		fmt.Fprintf(w, "\n… and %s in the HTML report\n", Counted(more, "more violation"))
	}
}

// WriteViolation writes one violation.
func WriteViolation(w io.Writer, entry Cleaned, violation Explained) {
	fmt.Fprintf(w, "%s: %s\n", violation.Title(), violation.Sentence)
	columns := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, o := range violation.Witness {
		cells := []string{Client(o), Call(o, violation.Elements), Span(o), Outcome(o)}
		if entry.Run.History.Untimed {
			cells = slices.Delete(cells, 2, 3)
		}
		fmt.Fprintf(columns, "    %s\n", strings.Join(cells, "\t"))
	}
	columns.Flush()
	if more := violation.More(); more != "" {
		fmt.Fprintf(w, "    %s\n", more)
	}
}

// WriteLines writes each of the lines.
func WriteLines(w io.Writer, lines []string) {
	for _, line := range lines {
		fmt.Fprintln(w, line)
	}
}
