package view

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	statement "github.com/rashomon-io/rashomon/internal/trial/cause"
)

// TextViolations bounds the violations of one run in text.
const TextViolations = 5

// textFile, in a run directory, has what the commands print with --verbose.
const textFile = "report.txt"

// WriteText writes the text report in the run's directory.
func WriteText(entry Cleaned) error {
	text := bytes.NewBufferString(VerdictLine(entry) + "\n\n")
	WriteDetails(text, entry, func(w io.Writer, header []string, rows [][]string) {
		fmt.Fprintln(w, oneline.WithoutCommands(summary.Aligned(append([][]string{header}, rows...))))
	})
	return textfile.Replace(filepath.Join(entry.Run.Dir, textFile), text.Bytes(), 0o644)
}

// WriteDetails writes the tables, notes and violations of a run, and how to repeat it.
func WriteDetails(w io.Writer, entry Cleaned, writeTable func(w io.Writer, header []string, rows [][]string)) {
	writeTable(w, []string{"", entry.Name()}, Rows(entry))
	if rows := CoverageRows(entry); rows != nil {
		writeTable(w, CoverageHeader, rows)
	}
	for _, software := range entry.Run.Manifest.Software {
		fmt.Fprintf(w, "Tested %s.\n", software)
	}
	fmt.Fprintln(w, Decisions(entry.Result))
	WriteLines(w, Notes(entry))
	if rows := ErrorRows(entry.Result.Statistics.Errors); rows != nil {
		writeTable(w, ErrorHeader, rows)
	}
	WriteViolations(w, entry, TextViolations)
	if len(entry.Unclean.Result.Violations) > 0 {
		writeLife(w, entry.Unclean.Run)
	}
	fmt.Fprintln(w)
	if command := entry.Run.Manifest.Command; command != "" {
		fmt.Fprintf(w, "reproduce      %s\n", command)
	}
	if dir := entry.Run.Dir; dir != "" {
		fmt.Fprintf(w, "report         %s\n", filepath.Join(dir, history.ReportFile))
	}
}

// WriteViolations writes up to limit violations: a sentence, then the
// operations that prove it, which some do not need: a node that ended by itself.
func WriteViolations(w io.Writer, entry Cleaned, limit int) {
	violations, all := entry.Violations(limit)
	for i, violation := range violations {
		fmt.Fprintln(w)
		violation.Sentence = Clean(statement.WithoutAdvice(violation.unclean), limits["Violation.Sentence"])
		WriteViolation(w, entry, violation)
		if i == 0 {
			rows := statement.Of(entry.Unclean.Run, violation.unclean).RowsWithAdvice()
			failed := entry.Result.AsClaimed == checker.NotAsClaimed
			if id := statement.Identity(entry.Unclean.Run, violation.unclean); failed && id != "" {
				rows = append(rows, statement.Row{Label: "finding", Text: id})
			}
			for _, row := range rows {
				oneline.Fprintf(w, "%-14s %s\n", row.Label, Clean(row.Text, 400))
			}
		}
	}
	if more := all - len(violations); more > 0 {
		fmt.Fprintf(w, "\n… and %s in the HTML report\n", Counted(more, "more violation"))
	}
}

// WriteViolation writes one violation.
func WriteViolation(w io.Writer, entry Cleaned, violation Explained) {
	oneline.Fprintf(w, "%s: %s\n", summary.Name(violation.Violation), violation.Sentence)
	for _, line := range summary.WitnessLines(violation.Witness, violation.Elements, entry.Run.History.Untimed) {
		oneline.Fprintf(w, "    %s\n", line)
	}
	if more := violation.More(); more != "" {
		fmt.Fprintf(w, "    %s\n", more)
	}
}

// WriteLines writes each of the lines.
func WriteLines(w io.Writer, lines []string) {
	for _, line := range lines {
		fmt.Fprintln(w, oneline.WithoutCommands(line))
	}
}
