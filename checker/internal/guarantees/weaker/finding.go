package weaker

import (
	"cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
)

// A Finding is what a run showed of one guarantee. The zero value is not checked. Checks add to it in any order, and
// the worst result wins.
type Finding struct {
	// Broken means that the run contradicts the guarantee. Violation proves that, unless the model's violations do.
	Broken    bool
	Violation *anomaly.Violation
	// Inapplicable says why histories of this workload cannot show the guarantee.
	Inapplicable string
	// Undecided says why the run may have broken it.
	Undecided string
	// Unexercised says why nothing in the run could have broken it. Needed means that this also keeps a stored run from
	// passing that did not have to test its whole claim. TooShort means that a longer run would have had an occasion.
	Unexercised string
	Needed      bool
	TooShort    bool
	// Evidence counts the operations that could have broken it. Detail says by what margin it held.
	Evidence int
	Detail   string
	// Partly names a part of a guarantee that the run did not exercise, although a run with another timing would.
	Partly string
	// Untested is a part that no such run can test. Note is a sentence on the limits of the check.
	Untested counts.Untested
	Note     string
}

// Recorded returns the finding for the text of a guarantees.Verdict and its reason. It has no evidence.
func Recorded(verdict, reason string) Finding {
	switch verdict {
	case holds:
		return Finding{}
	case broken:
		return Finding{Broken: true}
	case notJudged:
		return Finding{Inapplicable: cmp.Or(reason, NoVerdict)}
	}
	return Finding{Undecided: cmp.Or(reason, NoVerdict)}
}

// The values of guarantees.Verdict, whose package imports this one.
const holds, broken, notJudged, unknown = "holds", "BROKEN", "not judged", "unknown"

// Clean reports whether the check came to its end and found nothing.
func (f Finding) Clean() bool { return !f.Broken && f.Inapplicable+f.Undecided == "" }

// Holds reports whether the run could have broken the guarantee, and did not.
func (f Finding) Holds() bool { return f.Clean() && f.Evidence > 0 }

// Verdict returns the text of a guarantees.Verdict, and why that is neither a pass nor a failure.
func (f Finding) Verdict() (verdict, reason string) {
	switch {
	case f.Broken:
		return broken, ""
	case f.Inapplicable != "":
		return notJudged, f.Inapplicable
	case f.Holds():
		return holds, ""
	}
	return unknown, cmp.Or(f.Undecided, f.Unexercised, NoOccasion)
}

// IsUnexercised reports whether the finding lacks nothing but an occasion to break the guarantee.
func (f Finding) IsUnexercised() bool { return f.Clean() && f.Evidence == 0 }

// count sets the evidence, and the reason to give if there is none.
func (f *Finding) count(evidence int, without string) { f.Evidence, f.Unexercised = evidence, without }

// countInTime is like count, for evidence that only a run which outlasts the bound has.
func (f *Finding) countInTime(evidence int, without string) {
	f.count(evidence, without)
	f.TooShort = true
}

// doubt adds a reason for which the run may have broken the guarantee, unless it is empty.
func (f *Finding) doubt(reason string) { f.Undecided = cmp.Or(f.Undecided, reason) }

// refute adds a violation, if there is one, and keeps the one that was complete first.
func (f *Finding) refute(v *anomaly.Violation) {
	if v != nil && (f.Violation == nil || v.At() < f.Violation.At()) {
		f.Broken, f.Violation = true, v
	}
}
