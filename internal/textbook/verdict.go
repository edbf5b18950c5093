package textbook

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports"
)

// A Verdict is what trials together say of a sentence.
type Verdict string

const (
	Confirmed  Verdict = "confirmed"   // it says that something can happen, and that was seen
	NotRefuted Verdict = "not refuted" // it says that something never happens, and that was not seen
	Refuted    Verdict = "refuted"     // … and that was seen
	NotShown   Verdict = "not shown"   // no trial counts, or what can happen was not seen
)

// expected is the verdict that the table of claims expects.
func (s Sentence) expected() Verdict {
	switch {
	case s.False:
		return Refuted
	case s.Never:
		return NotRefuted
	}
	return Confirmed
}

// An Exhibit is one trial's evidence for one sentence.
type Exhibit struct {
	Trial string `json:"trial"` // its directory, within the textbook's; empty if there was none
	Of    string `json:"of"`    // the target
	Evidence
	// Sentence tells of a violation, if what was seen is one.
	Sentence string `json:"sentence,omitempty"`
}

// A Finding is what became of a sentence.
type Finding struct {
	Sentence string  `json:"sentence"`
	Verdict  Verdict `json:"verdict"`
	Expected Verdict `json:"expected"`
	Seen     int     `json:"seen"`    // trials in which it was seen …
	Counted  int     `json:"counted"` // … of those that count
	// Share is Wilson's interval of Seen in Counted, at 95 %; nil of fewer than three trials.
	Share    *reports.Interval `json:"share,omitempty"`
	Exhibits []Exhibit         `json:"exhibits"`
}

// judge weighs the evidence.
func (s Sentence) judge(exhibits []Exhibit) Finding {
	f := Finding{Sentence: s.Text, Expected: s.expected(), Exhibits: exhibits}
	f.Counted = xslices.Count(exhibits, func(e Exhibit) bool { return e.Counts })
	f.Seen = xslices.Count(exhibits, func(e Exhibit) bool { return e.Counts && e.Seen })
	if f.Counted >= 3 {
		f.Share = new(reports.Wilson(f.Seen, f.Counted))
	}
	switch {
	case f.Seen > 0 && s.Never:
		f.Verdict = Refuted
	case f.Seen > 0:
		f.Verdict = Confirmed
	case f.Counted > 0 && s.Never:
		f.Verdict = NotRefuted
	default:
		f.Verdict = NotShown
	}
	return f
}

// asExpected returns whether nothing contradicts the table. What was not shown does not.
func (f Finding) asExpected() bool { return f.Verdict == f.Expected || f.Verdict == NotShown }

// String is the verdict with its count: "refuted in 2 of 3 trials (95% CI 21–94%)".
func (f Finding) String() string {
	var text string
	switch f.Verdict {
	case Confirmed:
		text = fmt.Sprintf("confirmed in %d of %s", f.Seen, counted(f.Counted, "trial"))
	case NotRefuted:
		return "not refuted in " + counted(f.Counted, "trial")
	case Refuted:
		text = fmt.Sprintf("refuted in %d of %s", f.Seen, counted(f.Counted, "trial"))
	default:
		return "not shown: " + f.lacks()
	}
	if f.Share != nil {
		text += fmt.Sprintf(" (95%% CI %.0f–%.0f%%)", 100*f.Share.Low, 100*f.Share.High)
	}
	return text
}

// lacks says why it is not shown.
func (f Finding) lacks() string {
	if f.Counted > 0 {
		return "not observed in " + counted(f.Counted, "trial")
	}
	reasons := xslices.Distinct(xslices.Map(f.Exhibits, func(e Exhibit) string { return e.Figures }))
	return cmp.Or(strings.Join(reasons, "; "), "no trial was run")
}

// Figures are those of the trials, each with its target.
func (f Finding) Figures() (all []string) {
	if f.Counted == 0 {
		return nil // the verdict tells the reasons
	}
	for i, e := range f.Exhibits {
		if i == mostFigures {
			return append(all, fmt.Sprintf("… see %s for %s", File, counted(len(f.Exhibits)-i, "more trial")))
		}
		if !e.Counts {
			e.Figures = "not counted: " + e.Figures
		}
		all = append(all, e.Of+": "+e.Figures)
	}
	return all
}

// Example is the first trial in which it was seen, and was a violation; empty if none was.
func (f Finding) Example() Exhibit {
	return xslices.Find(f.Exhibits, func(e Exhibit) bool { return e.Sentence != "" })
}

// Mood is the verdict's colour: a class of the reports' pages.
func (f Finding) Mood() string {
	switch {
	case f.Verdict == NotShown:
		return "undecided"
	case f.Verdict != f.Expected:
		return "bad"
	case f.Verdict == Refuted:
		return "expected"
	}
	return "good"
}
