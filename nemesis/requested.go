package nemesis

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
)

// Requested returns the parts of the schedule. A trial calls it to record which families it was asked to inject.
func (s Schedule) Requested() requested.Faults {
	has := func(f *Family) bool {
		return slices.ContainsFunc(s.picks, func(p pick) bool { return p.word == f.Name })
	}
	r := requested.Faults{Name: s.Name(), Cases: s.cases, Episodes: len(s.episodes)}
	r.Timed = s.cases.Hold > 0 || r.Episodes > 0
	r.Limits = s.limits.Words()
	r.Without = s.limits.Without
	r.MaxSkew = s.limits.MaxSkew
	r.OnlyDefaults = s.defaults && !slices.ContainsFunc(s.picks, func(p pick) bool { return !p.byDefault })
	r.FinalPowerLoss = s.finalPowerLoss()
	r.All = !slices.ContainsFunc(builtin, func(f *Family) bool { return !f.ByName && !has(f) && !slices.Contains(r.Without, f.Name) })
	for _, p := range s.picks {
		name, o := p.family.Name, p.options
		ofAll := r.All && p.word == name && !p.family.row().ByName
		r.Words = append(r.Words, requested.Word{
			Text:   p.word,
			Parts:  p.parts,
			Family: requested.Family{Name: name, Named: !ofAll && !p.byDefault, IfSupported: p.optional},
			Whole:  p.parts == faulttext.Fault{Family: name, IfSupported: p.optional},
		})
		r.Timed = r.Timed || p.moment != noMoment || cmp.Or(o.Length, o.Every, o.After, o.Delay) != 0
	}
	return r
}
