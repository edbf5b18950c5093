package summary

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/oneline"
)

// The lines that the parts of a failure may take. Its head is the verdict, the sentence and the witness, with two empty lines.
const (
	verdictLines      = 3
	leastSentence     = 4 // unless it is shorter, as for the next two
	leastWitness      = 3
	leastCause        = 3
	adviceLines       = 3
	earlyHeadLines    = 12 // of a head that is printed before the cause is known
	verboseHeadLines  = 60
	betweenPartsLines = 1 // for a line of progress, or the verdict at the end
)

// isBrief reports whether the summary is that of a failure, without its details.
func (s Summary) isBrief() bool { return !s.Verbose && s.Verdict != Pass && s.Verdict != Inconclusive }

// Head returns the verdict and the witness of a failure, to be printed while its cause is being looked for. It ends with a
// line break. The later summary must have it as Announced.
func (s Summary) Head() string { return s.earlyHead(maxColumns) }

// HeadForTest is like Head, for [Summary.ForTest].
func (s Summary) HeadForTest() string { return s.earlyHead(maxColumns - testIndent) }

func (s Summary) earlyHead(columns int) string {
	room := earlyHeadLines
	if s.Verbose {
		room = verboseHeadLines
	}
	return oneline.WithoutCommands(strings.Join(s.head(columns, room), "\n"))
}

// lines returns what has not been announced.
func (s Summary) lines(columns int) []string {
	const screen = screenLines - betweenPartsLines
	switch {
	case s.Announced != "" && s.isBrief():
		return s.briefRows(columns, screen-len(strings.Split(s.Announced, "\n")))
	case s.Announced != "":
		return s.allRows(columns)
	case !s.isBrief():
		return slices.Concat(s.head(columns, verboseHeadLines), s.allRows(columns))
	}
	head := s.head(columns, max(screen-len(s.briefRows(columns, screen)), earlyHeadLines))
	return slices.Concat(head, s.briefRows(columns, screen-len(head)))
}

// head returns at most so many lines, unless the verdict needs them in a summary that is not brief.
func (s Summary) head(columns, room int) []string {
	var verdict []string
	if s.Verdict != "" {
		verdict = Wrap("", "  ", s.Verdict+": "+s.Reason, columns)
	}
	if s.isBrief() {
		verdict = firstLines(verdict, verdictLines, columns)
	}
	sentence, witness := Wrap("  ", "  ", s.Sentence, columns), witnessBlock(s.Witness, columns)
	if len(sentence)+len(witness) == 0 {
		return verdict
	}
	if len(verdict) > 0 {
		verdict = append(verdict, "")
	}
	room = max(room-len(verdict)-1, leastSentence+leastWitness)
	sentence = abridge("  ", "  ", s.Sentence, max(room-len(witness), leastSentence), columns)
	if most := room - len(sentence); len(witness) > most {
		witness = lastOfWitness(s.Witness, most, columns)
	}
	return slices.Concat(verdict, sentence, witness, []string{""})
}

// briefRows returns the cause of a failure and what to do about it, in at most so many lines.
func (s Summary) briefRows(columns, room int) []string {
	last := slices.Concat(whole(s.Path), whole(s.Next))
	advice := abridge(pad(adviceLabel), pad(""), s.Advice, adviceLines, columns)
	cause := wrapRows(columns, slices.Concat([]Row{{Label: clientLabel, Text: s.Client}}, s.Cause)...)
	kept, finding := wrapRows(columns, s.Kept...), whole(Row{Label: findingLabel, Text: s.Finding})

	room -= len(last) + len(advice)
	if len(finding) > room-min(len(cause), leastCause)-len(kept) {
		finding = nil
	}
	room -= len(finding)
	kept = firstLines(kept, max(room-min(len(cause), leastCause), room/2), columns)
	cause = firstLines(cause, room-len(kept), columns)
	return slices.Concat(cause, finding, advice, kept, last)
}
