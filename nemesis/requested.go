package nemesis

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/internal/record/requested"
)

// Requested returns the parts of the schedule. A trial calls it to record which families it was asked to inject.
func (s Schedule) Requested() requested.Faults {
	has := func(f *Family) bool {
		return slices.ContainsFunc(s.picks, func(p pick) bool { return p.word == f.Name })
	}
	r := requested.Faults{Name: s.Name(), Cases: s.cases, Timed: s.cases.Hold > 0}
	r.Limits, r.Without, r.OnlyLimits = s.limits.words(), s.limits.without, s.limits.only
	r.All = !slices.ContainsFunc(builtin, func(f *Family) bool { return !f.ByName && !has(f) && !slices.Contains(r.Without, f.Name) })
	for _, p := range s.picks {
		name, o := p.family.Name, p.options
		onlyByName := p.family.row().ByName
		r.Words = append(r.Words, requested.Word{
			Text:   p.word,
			Family: requested.Family{Name: name, Named: !r.All || p.word != name || onlyByName, IfSupported: p.optional},
			Whole:  p.word == name || p.word == name+":"+ifSupported,
		})
		r.Timed = r.Timed || p.moment != noMoment || cmp.Or(o.length, o.every, o.after, o.delay) != 0
	}
	return r
}
