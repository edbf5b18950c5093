// Package summary prints the result of a run or a hunt in a few lines, for the command line and for
// go test alike: the verdict, one witness, its cause, what was not tested, the report and one command.
//
// A summary has at most 20 lines of 100 columns, and a pass at most 8 lines, besides the known findings. Only a path, a command
// or an identity can be wider, because it must survive being pasted. All texts are escaped.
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
	maxLines      = 20
	maxPassLines  = 8
	maxKnownLines = 4 // of one row
	maxColumns    = 100
	labelColumns  = 15
	testIndent    = 8 // of the lines of a message, by package testing
)

// A Summary is a result in words. Its texts need not be escaped, and may be of any length.
type Summary struct {
	// Without a Verdict, the summary begins with the Sentence.
	Verdict, Reason string
	// Sentence describes a violation, and Witness has the operations or the stack that prove it.
	Sentence string
	Witness  []string
	Cause    []Row
	// Finding is the identity of the violation, and is printed whole.
	Finding string
	// Known has rows about known findings. They do not count towards the limit of lines.
	Known []Row
	// Client, Lost and NotTested may be shortened, but are never left out. Client says why the client seems wrong.
	Client    string
	Lost      string
	NotTested []string
	// Rows are left out from the end if there is no room.
	Rows []Row
	// Path and Next are printed whole: the report or directory, and the command to run next.
	Path, Next Row
}

// A Row is a text with a label of at most 14 columns. A row without a text is not printed.
type Row = cause.Row

// Add appends a row.
func (s *Summary) Add(label, text string) { s.Rows = append(s.Rows, Row{Label: label, Text: text}) }

// String returns the lines, without a final line break.
func (s Summary) String() string { return s.render(maxColumns, maxLines) }

// ForPipe is like String, but repeats the verdict in the last line, where scripts look for it.
func (s Summary) ForPipe() string {
	text := s.render(maxColumns, maxLines-1)
	if !strings.Contains(text, "\n") {
		return text
	}
	verdict := block{lines: Wrap("", "", s.Verdict+": "+s.Reason, maxColumns), shown: 1}
	return text + "\n" + verdict.cut(maxColumns)[0]
}

// ForTest is like String, but leaves room for the indentation of a test's log.
func (s Summary) ForTest() string { return s.render(maxColumns-testIndent, maxLines) }

// A block is a part of a summary.
type block struct {
	label     string // names the block if it is left out
	lines     []string
	shown     int
	want      int  // lines that it gets before a less important block gets any
	essential bool // it gets one line in any case
}

func (s Summary) render(columns, limit int) string {
	prose := func(label, first, rest, text string, want int) *block {
		return &block{label: label, lines: Wrap(first, rest, text, columns), want: want}
	}
	row := func(r Row) *block { return prose(r.Label, pad(r.Label), pad(""), r.Text, 2) }
	whole := func(r Row) *block {
		if r.Text == "" {
			return &block{}
		}
		return &block{lines: []string{pad(r.Label) + oneline.Line(r.Text)}}
	}
	verdict, sentence := prose("", "", "  ", s.Verdict+": "+s.Reason, 3), prose("", "  ", "  ", s.Sentence, 4)
	witness, causes, rows := witnessBlock(s.Witness, columns), xslices.Map(s.Cause, row), xslices.Map(s.Rows, row)
	lost, untested := row(Row{Label: "data loss", Text: s.Lost}), row(Row{Label: "not tested", Text: strings.Join(s.NotTested, "; ")})
	path, next, above, below := whole(s.Path), whole(s.Next), &block{}, &block{}
	if len(sentence.lines) > 0 {
		above, below = &block{lines: []string{""}, want: 1}, &block{lines: []string{""}, want: 1}
	}
	client := prose("", pad("warning"), pad(""), s.Client, 3)
	finding, known := whole(Row{Label: "finding", Text: s.Finding}), xslices.Map(s.Known, row)
	for _, b := range known {
		b.shown = min(len(b.lines), maxKnownLines)
	}
	for _, b := range []*block{verdict, finding, client, sentence, lost, untested, path, next} {
		b.essential = true
	}
	if s.Verdict == Pass {
		limit, untested.want = maxPassLines, 3
	}
	ranked := slices.Concat([]*block{verdict, client, sentence, witness}, causes, []*block{untested, lost, finding, path, next, below, above}, rows)
	left := &block{}
	if len(allot(ranked, limit)) > 0 {
		left = row(Row{Label: "not shown", Text: strings.Join(allot(ranked, limit-1), ", ")})
		left.shown = 1
	}
	if cut := len(witness.lines) - witness.shown; cut > 0 && witness.shown > 0 { // The contradiction is at the end.
		witness.lines = append([]string{"    [… " + plural.Count(cut+1, "earlier line") + "]"}, witness.lines[cut+1:]...)
	}
	blocks := slices.Concat([]*block{verdict, above, sentence, witness, below, client}, causes, []*block{finding, lost}, known, rows, []*block{untested, left, path, next})
	if s.Verdict == "" {
		blocks = blocks[slices.Index(blocks, sentence):]
	}
	lines := xslices.FlatMap(blocks, func(b *block) []string { return b.cut(columns) })
	return strings.TrimRight(strings.Join(lines, "\n"), "\n")
}

func pad(label string) string {
	return runewidth.FillRight(runewidth.Truncate(oneline.Text(label), labelColumns-1, "…"), labelColumns)
}

// witnessBlock keeps the alignment of the lines that fit, and gives each of the others two lines.
func witnessBlock(lines []string, columns int) *block {
	b := &block{label: "witness", want: 5}
	for _, text := range lines {
		if line := "    " + oneline.Line(text); runewidth.StringWidth(line) <= columns {
			b.lines = append(b.lines, line)
			continue
		}
		long := block{lines: Wrap("    ", "      ", text, columns)}
		long.shown = min(len(long.lines), 2)
		b.lines = append(b.lines, long.cut(columns)...)
	}
	return b
}

// allot shares lines among blocks, of which the most important comes first. It returns the labels of
// those that get none.
func allot(blocks []*block, lines int) (omitted []string) {
	grow := func(b *block, to int) {
		more := min(max(min(to, len(b.lines))-b.shown, 0), lines)
		b.shown, lines = b.shown+more, lines-more
	}
	for _, b := range blocks {
		b.shown = 0
		if b.essential {
			grow(b, 1)
		}
	}
	for _, b := range blocks {
		grow(b, b.want)
	}
	label := ""
	for _, b := range blocks {
		grow(b, len(b.lines))
		if len(b.lines) == 0 || b.lines[0] == "" {
			continue
		}
		if b.label != "" {
			label = b.label
		}
		if b.shown == 0 {
			omitted = append(omitted, label)
		}
	}
	return xslices.Distinct(omitted)
}

// cut returns the lines that are shown, with a mark at the end if there are more.
func (b *block) cut(columns int) []string {
	const mark = " […]"
	lines := slices.Clone(b.lines[:b.shown])
	if b.shown == 0 || b.shown == len(b.lines) {
		return lines
	}
	last := lines[b.shown-1]
	for room := columns - runewidth.StringWidth(mark); runewidth.StringWidth(last) > room; {
		if space := strings.LastIndexByte(last, ' '); space > labelColumns {
			last = last[:space]
		} else {
			last = runewidth.Truncate(last, room, "")
		}
	}
	lines[b.shown-1] = last + mark
	return lines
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
	return append(lines, line)
}

func isPath(word string) bool { return strings.Contains(word, "/") && !strings.Contains(word, " ") }
