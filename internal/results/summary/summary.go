// Package summary prints the result of a run or a hunt in a few lines, for the command line and for
// go test alike: the verdict, one witness, its cause, what was not tested, the report and one command.
//
// A summary has lines of 100 columns. Only a path, a command or an identity can be wider, because it must survive being
// pasted. A failure takes at most 20 lines unless it is Verbose, and may be printed in two parts. All texts are escaped.
package summary

import (
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"

	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// The verdicts.
const (
	Pass         = "PASS"
	Fail         = "FAIL"
	Inconclusive = "INCONCLUSIVE"
)

const (
	screenLines = 20

	maxColumns   = 100
	labelColumns = 15
	testIndent   = 8 // of the lines of a message, by package testing
)

// A Summary is a result in words. Its texts need not be escaped, and are cut after 2,000 characters.
type Summary struct {
	// Without a Verdict, the summary begins with the Sentence.
	Verdict, Reason string
	// Sentence describes a violation, and Witness has the operations or the stack that prove it.
	Sentence string
	Witness  []string
	Cause    []Row
	// Advice follows from the cause.
	Advice string
	// Finding is the identity of the violation, and is printed whole.
	Finding string
	// Known has rows about known findings.
	Known []Row
	// Client says why the client seems wrong.
	Client string
	// Kept has the further rows that a reader needs to understand the verdict, or to act on it.
	Kept []Row
	// A failure has these and Known only if it is Verbose.
	Lost      string
	NotTested []string
	Rows      []Row
	// Path and Next are printed whole: the report or directory, and the command to run next.
	Path, Next Row

	Verbose bool
	// Announced is the result of [Summary.Head], if that has been printed. The summary then has only the rest.
	Announced string
}

// Labels of rows that several files write.
const (
	adviceLabel  = "advice"
	clientLabel  = "client"
	findingLabel = "finding"
	// LostLabel is that of [Lost].
	LostLabel = "lost commits"
)

// A Row is a text with a label of at most 14 columns. A row without a text is not printed.
type Row = cause.Row

// Add appends a row.
func (s *Summary) Add(label, text string) { s.Rows = append(s.Rows, Row{Label: label, Text: text}) }

// Keep appends a row to Kept.
func (s *Summary) Keep(label, text string) { s.Kept = append(s.Kept, Row{Label: label, Text: text}) }

// String returns the lines, without a final line break.
func (s Summary) String() string { return s.render(maxColumns) }

// ForPipe is like String, but repeats the verdict in the last line, where scripts look for it.
func (s Summary) ForPipe() string {
	text := s.render(maxColumns)
	if s.Announced == "" && !strings.Contains(text, "\n") {
		return text
	}
	return text + "\n" + oneline.WithoutCommands(oneline.Text(s.Verdict+": "+s.Reason))
}

// ForTest is like String, but leaves room for the indentation of a test's log.
func (s Summary) ForTest() string { return s.render(maxColumns - testIndent) }

func (s Summary) render(columns int) string {
	return oneline.WithoutCommands(strings.TrimRight(strings.Join(s.lines(columns), "\n"), "\n"))
}

// allRows returns all that follows the witness.
func (s Summary) allRows(columns int) []string {
	wrapped := func(rows ...Row) []string { return wrapRows(columns, rows...) }
	return slices.Concat(
		wrapped(Row{Label: clientLabel, Text: s.Client}),
		wrapped(s.Cause...),
		whole(Row{Label: findingLabel, Text: s.Finding}),
		wrapped(Row{Label: adviceLabel, Text: s.Advice}),
		wrapped(Row{Label: LostLabel, Text: s.Lost}),
		wrapped(s.Known...),
		wrapped(s.Kept...),
		wrapped(s.Rows...),
		wrapped(Row{Label: "not tested", Text: strings.Join(s.NotTested, "; ")}),
		whole(s.Path),
		whole(s.Next),
	)
}

func wrapRows(columns int, rows ...Row) []string {
	return xslices.FlatMap(rows, func(r Row) []string { return Wrap(pad(r.Label), pad(""), r.Text, columns) })
}

// whole returns a row as one line, however long it is.
func whole(r Row) []string {
	if r.Text == "" {
		return nil
	}
	return []string{pad(r.Label) + oneline.Line(r.Text)}
}

func pad(label string) string {
	return runewidth.FillRight(runewidth.Truncate(oneline.Text(label), labelColumns-1, "…"), labelColumns)
}
