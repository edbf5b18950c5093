// Package summary prints the result of a run or a hunt in a few lines, for the command line and for
// go test alike: the verdict, one witness, its cause, what was not tested, the report and one command.
//
// A summary has lines of 100 columns. Only a path, a command or an identity can be wider, because it must survive being
// pasted. It aims at 20 lines, for which it shortens the witness and its description, but it never leaves out or cuts
// the verdict or a row. All texts are escaped.
package summary

import (
	"regexp"
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"

	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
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
	// The sentence and the witness get this many lines even if the summary is then longer than the screen.
	leastSentenceLines = 4
	leastWitnessLines  = 8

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
	// Finding is the identity of the violation, and is printed whole.
	Finding string
	// Known has rows about known findings.
	Known []Row
	// Client says why the client seems wrong.
	Client    string
	Lost      string
	NotTested []string
	Rows      []Row
	// Path and Next are printed whole: the report or directory, and the command to run next.
	Path, Next Row
}

// A Row is a text with a label of at most 14 columns. A row without a text is not printed.
type Row = cause.Row

// Add appends a row.
func (s *Summary) Add(label, text string) { s.Rows = append(s.Rows, Row{Label: label, Text: text}) }

// String returns the lines, without a final line break.
func (s Summary) String() string { return s.render(maxColumns, screenLines) }

// ForPipe is like String, but repeats the verdict in the last line, where scripts look for it.
func (s Summary) ForPipe() string {
	text := s.render(maxColumns, screenLines-1)
	if !strings.Contains(text, "\n") {
		return text
	}
	return text + "\n" + oneline.WithoutCommands(oneline.Text(s.Verdict+": "+s.Reason))
}

// ForTest is like String, but leaves room for the indentation of a test's log.
func (s Summary) ForTest() string { return s.render(maxColumns-testIndent, screenLines) }

func (s Summary) render(columns, screen int) string {
	var verdict []string
	if s.Verdict != "" {
		verdict = Wrap("", "  ", s.Verdict+": "+s.Reason, columns)
	}
	sentence, witness, rows := Wrap("  ", "  ", s.Sentence, columns), witnessBlock(s.Witness, columns), s.rowLines(columns)
	var above, below []string
	if len(sentence) > 0 {
		below = []string{""}
		if len(verdict) > 0 {
			above = below
		}
	}
	room := screen - len(verdict) - len(above) - len(below) - len(rows)
	sentence = abridge(s.Sentence, max(room-min(len(witness), leastWitnessLines), leastSentenceLines), columns)
	if most := max(room-len(sentence), leastWitnessLines); len(witness) > most {
		witness = lastOfWitness(s.Witness, most, columns)
	}
	text := strings.Join(slices.Concat(verdict, above, sentence, witness, below, rows), "\n")
	return oneline.WithoutCommands(strings.TrimRight(text, "\n"))
}

// rowLines returns all that follows the witness.
func (s Summary) rowLines(columns int) []string {
	wrapped := func(rows ...Row) []string {
		return xslices.FlatMap(rows, func(r Row) []string { return Wrap(pad(r.Label), pad(""), r.Text, columns) })
	}
	oneLine := func(r Row) []string {
		if r.Text == "" {
			return nil
		}
		return []string{pad(r.Label) + oneline.Line(r.Text)}
	}
	return slices.Concat(
		wrapped(Row{Label: "client", Text: s.Client}),
		wrapped(s.Cause...),
		oneLine(Row{Label: "finding", Text: s.Finding}),
		wrapped(Row{Label: "data loss", Text: s.Lost}),
		wrapped(s.Known...),
		wrapped(s.Rows...),
		wrapped(Row{Label: "not tested", Text: strings.Join(s.NotTested, "; ")}),
		oneLine(s.Path),
		oneLine(s.Next),
	)
}

func pad(label string) string {
	return runewidth.FillRight(runewidth.Truncate(oneline.Text(label), labelColumns-1, "…"), labelColumns)
}

// witnessBlock keeps the alignment of the lines that fit, and gives each of the others two lines.
func witnessBlock(texts []string, columns int) (lines []string) {
	for _, text := range texts {
		if line := "    " + oneline.Line(text); runewidth.StringWidth(line) <= columns {
			lines = append(lines, line)
		} else {
			lines = append(lines, firstLines(Wrap("    ", "      ", text, columns), 2, columns)...)
		}
	}
	return lines
}

// lastOfWitness returns the end of a witness, which has the contradiction, in at most so many lines. It splits no operation.
func lastOfWitness(texts []string, most, columns int) []string {
	first := max(len(texts)-most, 0)
	for len(witnessBlock(texts[first:], columns)) >= most {
		first++
	}
	return append([]string{"    [… " + plural.Count(first, "earlier line") + "]"}, witnessBlock(texts[first:], columns)...)
}

// abridge wraps a description into at most n lines. It keeps the advice at its end, such as the line that
// declares a defect intended.
func abridge(text string, n, columns int) []string {
	const leastFacts = 2 // lines
	wrap := func(text string) []string { return Wrap("  ", "  ", text, columns) }
	lines := wrap(text)
	end := strings.Index(text, ". If ")
	if end < 0 {
		end = strings.LastIndex(text, ". ")
	}
	if len(lines) <= n || end < 0 {
		return firstLines(lines, n, columns)
	}
	advice := firstLines(wrap(text[end+len(". "):]), n-leastFacts, columns)
	facts := firstLines(wrap(text[:end+len(".")]), n-len(advice), columns)
	return append(facts, advice...)
}

// firstLines returns up to n lines, with a mark at the end if there are more.
func firstLines(lines []string, n, columns int) []string {
	const mark = " […]"
	if len(lines) <= n {
		return lines
	}
	last := lines[n-1]
	for room := columns - runewidth.StringWidth(mark); runewidth.StringWidth(last) > room; {
		if space := strings.LastIndexByte(last, ' '); space > labelColumns {
			last = last[:space]
		} else {
			last = runewidth.Truncate(last, room, "")
		}
	}
	return append(slices.Clone(lines[:n-1]), last+mark)
}

// unbroken matches what stays on one line: a quoted command, a time or percentage with its unit, or a word.
var unbroken = regexp.MustCompile(`"[^" ][^"]{0,60}"\S{0,3}(?: |$)|[\d.]{1,12} m?s[,.;:)]*(?: |$)|(?:[<≥] )?\S*\d %\S*|\S+`)

// Wrap breaks a text into lines, which begin with first and then with rest. It does not split a path.
func Wrap(first, rest, text string, columns int) (lines []string) {
	line, empty := first, true
	for _, word := range unbroken.FindAllString(oneline.Text(text), -1) {
		word = strings.TrimSuffix(word, " ")
		parts := []string{word}
		if room := columns - len(rest); runewidth.StringWidth(word) > room && !isPath(word) {
			parts = strings.Split(runewidth.Wrap(word, room), "\n")
		}
		for _, part := range parts {
			switch {
			case empty:
				line, empty = line+part, false
			case runewidth.StringWidth(line+" "+part) <= columns:
				line += " " + part
			default:
				lines, line = append(lines, line), rest+part
			}
		}
	}
	if empty {
		return nil
	}
	return xslices.Map(append(lines, line), oneline.WithoutCommands)
}

func isPath(word string) bool { return strings.Contains(word, "/") && !strings.Contains(word, " ") }
