package checker

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// demands say which of the promises that the user wrote a run has to exercise.
type demands struct {
	// all is false for a trial that has not recorded [defaults.Tested], and so did not try to test them all.
	all bool
	// parts means that this includes every part of a guarantee, which only a trial can arrange.
	parts bool
	// choseTiming means that the trial was free to make itself as long as a bound needs, up to longestBound.
	choseTiming  bool
	longestBound time.Duration
}

func demandsOf(run *history.Run) demands {
	m := run.Manifest
	return demands{
		all:          !run.IsTrial() || m.Defaults.Has(defaults.Tested),
		parts:        m.Defaults.Has(defaults.Tested),
		choseTiming:  m.Derived.Faults && m.Timeouts.Settle == 0,
		longestBound: guarantee.LongestOutlasted(m.Virtual),
	}
}

// lacks is like the method of the promise, if the run had to exercise it.
func (d demands) lacks(p *Promise, reason string) {
	p.lacks(reason)
	if p.Unexercised && !d.all {
		p.Required = false
	}
}

// tooShort is like lacks, for a run that did not last long enough for a promise with that bound. That is only a fact if
// the trial was not free to choose its timing, or does not wait that long.
func (d demands) tooShort(p *Promise, reason string, bound time.Duration) {
	d.lacks(p, reason)
	switch {
	case !p.Unexercised || !p.Required:
	case bound > d.longestBound:
		p.Required = false
	case !d.choseTiming:
		p.Required = false
		p.FixedTiming = true
	}
}
