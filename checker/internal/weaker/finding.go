package weaker

import (
	"cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/counts"
)

// A Finding is what a run showed of one guarantee. Checks add to it in any order, and the worst result wins.
type Finding struct {
	// Broken means that the run contradicts the guarantee. Violation proves that, unless the model's violations do.
	Broken    bool
	Violation *anomaly.Violation
	// Inapplicable says why histories of this workload cannot show the guarantee.
	Inapplicable string
	// Undecided says why the run may have broken it.
	Undecided string
	// Unexercised says why nothing in the run could have broken it.
	Unexercised string
	// Evidence counts the operations that could have broken it. Detail says by what margin it held.
	Evidence int
	Detail   string
	// Caveat is a part of the guarantee that the run did not test. Warning is a sentence on the limits of the check.
	Caveat  counts.Caveat
	Warning string
}

// Holds reports whether the run could have broken the guarantee, and did not.
func (f Finding) Holds() bool {
	return !f.Broken && f.Inapplicable+f.Undecided+f.Unexercised == ""
}

// Verdict returns the text of a guarantees.Verdict, and why that is neither a pass nor a failure.
func (f Finding) Verdict() (verdict, reason string) {
	switch {
	case f.Broken:
		return "BROKEN", ""
	case f.Inapplicable != "":
		return "not judged", f.Inapplicable
	case f.Holds():
		return "holds", ""
	}
	return "unknown", cmp.Or(f.Undecided, f.Unexercised)
}

// IsUnexercised reports whether the finding lacks nothing but an occasion to break the guarantee.
func (f Finding) IsUnexercised() bool {
	return !f.Holds() && !f.Broken && f.Inapplicable+f.Undecided == ""
}

// doubt adds a reason for which the run may have broken the guarantee, unless it is empty.
func (f *Finding) doubt(reason string) { f.Undecided = cmp.Or(f.Undecided, reason) }

// refute adds a violation, if there is one, and keeps the one that was complete first.
func (f *Finding) refute(v *anomaly.Violation) {
	if v != nil && (f.Violation == nil || v.At() < f.Violation.At()) {
		f.Broken, f.Violation = true, v
	}
}
