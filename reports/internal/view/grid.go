package view

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

// A Grid is a table with grouped columns and titled sections, for a terminal or a page.
type Grid struct {
	Columns  []Column
	Sections []GridSection
}

// A Column without a Group belongs to that of the previous column.
type Column struct{ Group, Name string }

// A GridSection is some rows under an optional title.
type GridSection struct {
	Title string
	Rows  []GridRow
}

// A GridRow has a cell for each column, or only notes.
type GridRow struct {
	Label string
	Cells []Cell
	Notes []string
}

// A Cell is a text, and for a page the class that colors it and the ID of the element to which it links.
type Cell struct {
	Text, Mood, Anchor string
	// Meaning explains a text that is not plain, in the table's legend.
	Meaning string
}

// A Fact is a few lines of prose with a label.
type Fact struct {
	Label string
	Lines []string
}

const (
	terminalColumns = 100
	screenColumns   = terminalColumns - 8 // without the indentation of a test's log
	gutter          = 2
	factColumns     = 12
)

// GroupSize returns the number of columns in the group that begins at column i.
func (g Grid) GroupSize(i int) int {
	size := 1
	for i+size < len(g.Columns) && g.Columns[i+size].Group == "" {
		size++
	}
	return size
}

// widths returns the width of the labels and of each column, including gutters, for lines of the given width.
func (g Grid) widths(width int) (labels int, columns []int) {
	columns = xslices.Map(g.Columns, func(c Column) int { return textWidth(c.Name) + gutter })
	for _, section := range g.Sections {
		for _, row := range section.Rows {
			labels = max(labels, gutter+textWidth(row.Label)+gutter)
			for i, cell := range row.Cells {
				columns[i] = max(columns[i], textWidth(cell.Text)+gutter)
			}
		}
	}
	for i, c := range g.Columns {
		group := columns[i : i+g.GroupSize(i)]
		group[len(group)-1] += max(textWidth(c.Group)+gutter-xslices.Total(group), 0)
	}
	return max(min(labels, width+gutter-xslices.Total(columns)), 2*gutter), columns
}

// WriteText writes the grid for a terminal or a test's log. A label that does not fit gets a line of its own.
func (g Grid) WriteText(w io.Writer) { g.writeWithin(w, screenColumns) }

// WriteUnindented is like WriteText, but also uses the columns by which a test's log would be indented.
func (g Grid) WriteUnindented(w io.Writer) { g.writeWithin(w, terminalColumns) }

func (g Grid) writeWithin(w io.Writer, width int) {
	labels, columns := g.widths(width)
	write := func(line string, cells []string) {
		for i, cell := range cells {
			line = padded(line, labels+xslices.Total(columns[:i])) + cell
		}
		fmt.Fprintln(w, strings.TrimRight(line, " "))
	}
	write("", xslices.Map(g.Columns, func(c Column) string { return c.Group }))
	write("", xslices.Map(g.Columns, func(c Column) string { return c.Name }))
	for _, section := range g.Sections {
		if section.Title != "" {
			fmt.Fprintln(w, section.Title)
		}
		for _, row := range section.Rows {
			label := padded("", gutter) + row.Label
			if textWidth(label)+gutter > labels {
				WriteWrapped(w, padded("", gutter), gutter, row.Label)
				label = ""
			}
			if len(row.Cells) > 0 {
				write(label, xslices.Map(row.Cells, func(c Cell) string { return c.Text }))
				label = ""
			}
			for _, note := range row.Notes {
				WriteWrapped(w, padded(label, labels), labels, note)
				label = ""
			}
		}
	}
}

// WriteText writes the fact for a terminal.
func (f Fact) WriteText(w io.Writer) {
	label := f.Label
	for _, line := range f.Lines {
		WriteWrapped(w, padded(label, factColumns), factColumns+gutter, line)
		label = ""
	}
}

// WriteWrapped writes text after a prefix, and indents the following lines.
func WriteWrapped(w io.Writer, prefix string, indent int, text string) {
	WriteLines(w, summary.Wrap(prefix, padded("", indent), text, screenColumns))
}

// FitsLine reports whether WriteWrapped leaves the text on one line.
func FitsLine(text string) bool { return textWidth(text) <= screenColumns }

func textWidth(text string) int { return utf8.RuneCountInString(text) }

func padded(text string, width int) string {
	return text + strings.Repeat(" ", max(width-textWidth(text), 0))
}

var beforePercent = regexp.MustCompile(`(\d) %`)

// unbroken joins each number to its percent sign with a no-break space.
func unbroken(text string) string { return beforePercent.ReplaceAllString(text, "$1\u00a0%") }

// Joined returns the text with no-break spaces inside each quantity.
func (c Cell) Joined() string {
	return strings.NewReplacer("< ", "<\u00a0", " s", "\u00a0s", " ms", "\u00a0ms", " µs", "\u00a0µs").Replace(c.Text)
}
