package summary

import (
	"regexp"
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"

	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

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

// beforeAdvice is between the facts of a description and what the reader can do about them.
const beforeAdvice = ". If "

func hasAdvice(text string) bool {
	return strings.Contains(text, beforeAdvice) || strings.Contains(text, "; if ")
}

// abridge wraps a description into at most n lines, as Wrap does. It keeps the advice at its end, such as the line that
// declares a defect intended.
func abridge(first, rest, text string, n, columns int) []string {
	leastFacts := min(n/2, 2) // lines
	lines := Wrap(first, rest, text, columns)
	end := strings.Index(text, beforeAdvice)
	if end < 0 {
		end = strings.LastIndex(text, ". ")
	}
	if len(lines) <= n || end < 0 {
		return firstLines(lines, n, columns)
	}
	advice := firstLines(Wrap(rest, rest, text[end+len(". "):], columns), n-leastFacts, columns)
	facts := firstLines(Wrap(first, rest, text[:end+len(".")], columns), n-len(advice), columns)
	return append(facts, advice...)
}

// firstLines returns up to n lines, with a mark at the end if there are more.
func firstLines(lines []string, n, columns int) []string {
	const mark = " […]"
	if len(lines) <= n {
		return lines
	}
	if n <= 0 {
		return nil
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
