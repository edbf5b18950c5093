package reports

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/fatih/color"
	"github.com/mattn/go-runewidth"
	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/tw"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// Text writes the summary of one run: the verdict in a line, the figures, the
// violations with their witnesses, and how to repeat the run. An error of w is
// not reported.
func Text(w io.Writer, run *history.Run, result checker.Result) {
	entry := enter(Entry{Run: run, Result: result})
	line := view.VerdictLine(entry)
	if w == io.Writer(os.Stdout) { // of which the library knows whether it has colours, and whether they are wanted
		line = color.New(colours[Mood(entry.Result)], color.Bold).Sprint(line)
	}
	fmt.Fprintf(w, "%s\n\n", line)
	view.WriteDetails(w, entry, WriteTable)
}

// colours of verdicts, by mood.
var colours = map[string]color.Attribute{"good": color.FgGreen, "bad": color.FgRed, "expected": color.FgYellow, "undecided": color.FgMagenta}

// WriteTable writes a table that is no wider than the terminal, and fits an issue: its widest
// cells are broken into lines. An error of w is not reported.
func WriteTable(w io.Writer, header []string, rows [][]string) {
	const issue = 120 // columns
	cell := cellWidth(live.Columns(w, issue), append([][]string{header}, rows...))
	var text strings.Builder
	table := tablewriter.NewTable(&text,
		tablewriter.WithHeaderAutoFormat(tw.Off),
		tablewriter.WithHeaderAutoWrap(tw.WrapNormal),
		tablewriter.WithHeaderAlignment(tw.AlignLeft),
		tablewriter.WithRowAlignment(tw.AlignLeft),
		tablewriter.WithRowMaxWidth(cell),
		tablewriter.WithHeaderMaxWidth(cell),
	)
	table.Header(header)
	// The library breaks lines at no-break spaces too, so a blank that is no space stands in for them.
	const spaced, joined = " %", "\u2800%"
	join := func(row []string) []string {
		return xslices.Map(row, func(cell string) string { return strings.ReplaceAll(cell, spaced, joined) })
	}
	// Bulk and Render fail only where their writer does.
	_ = table.Bulk(xslices.Map(rows, join))
	_ = table.Render()
	fmt.Fprint(w, oneline.WithoutCommands(strings.ReplaceAll(text.String(), joined, spaced)))
}

// cellWidth is the greatest width of a cell, with its padding, with which the rows take so many
// columns at most.
func cellWidth(columns int, rows [][]string) int {
	const least, padding, rule = 10, 2, 1
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			for line := range strings.Lines(cell) {
				widths[i] = max(widths[i], runewidth.StringWidth(line)+padding)
			}
		}
	}
	for cell := columns; cell > least; cell-- {
		total := rule + xslices.Sum(widths, func(width int) int { return min(width, cell) + rule })
		if total <= columns {
			return cell
		}
	}
	return least
}
