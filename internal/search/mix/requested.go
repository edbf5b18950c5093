package mix

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/nemesis"
)

// A request is a nemesis without explicit timing that the user or the target has set. It limits the
// faults that seeds inject, and leaves their timing to the seeds.
//
// If it lists whole families of the default mix, seeds draw from that mix without the other families.
// Otherwise it may rely on its faults not overlapping, as kill:minority does, so seeds keep its words
// and vary only when they are injected.
type request struct {
	asked     requested.Faults
	words     faults   // empty if there is no request
	modifiers faults   // overlap and liveness
	mixed     bool     // seeds draw from the restricted mix
	families  []string // of the restricted mix
	skipped   []string // families that are left out because the world or the target lacks them
	optional  []string // families with if-supported, which a node may still refuse
	required  []string // families without which the hunt cannot pass
}

// nemesis returns the hunt's fixed faults, given their text. A trial that is kept may have some that no text describes.
func (c Config) nemesis(text string) (harness.Nemesis, error) {
	if c.KeepTrial && c.Trial.Nemesis != nil && c.Fixed.Nemesis == "" {
		return c.Trial.Nemesis, nil
	}
	return nemesis.Parse(text, 0, c.Families...)
}

// requestedFaults returns the request that the trial's nemesis amounts to, if any.
func requestedFaults(c Config, fixed spec.Trial) (r request) {
	faults, _ := c.nemesis(fixed.Nemesis) // a trial reports the error
	schedule, ok := faults.(nemesis.Schedule)
	if !ok || hasFixedTiming(fixed) || schedule.Requested().Timed {
		return r
	}
	_, virtual := cmp.Or(c.Trial.World, c.Trial.Target.World).(worlds.Virtual)
	r.asked = schedule.Fit(c.Trial.Target, virtual).(nemesis.Schedule).Requested()
	r.words = xslices.Map(r.asked.Words, asWritten)
	if schedule.Overlap && len(r.words) > 0 {
		r.modifiers = append(r.modifiers, overlap)
	}
	if schedule.Liveness && len(r.words) > 0 {
		r.modifiers = append(r.modifiers, livenessCheck)
	}
	return r
}

// asWritten returns the fault of a word that the user has written.
func asWritten(word requested.Word) fault {
	f := newFault(word.Name, word.Parts.Shape).in(word.Parts.Mode)
	if word.Text != word.Name {
		f.written = word.Text
	}
	return f
}

// restrict returns the part of the default mix that the request allows. It returns nothing, and
// leaves r.mixed false, if seeds must keep the request's words.
func (r *request) restrict(ctx context.Context, c Config, size int) vocabulary {
	all := newVocabulary(ctx, c, size)
	known := slices.Concat(all[outages], all[degraders], all[clocks], all[members], all[betweenRoles])
	restricted := *r
	for _, asked := range r.asked.Words {
		supported := slices.ContainsFunc(known, func(w option[word]) bool { return w.value.Family == asked.Name })
		switch {
		case !asked.Whole:
			return nil
		case !supported && !maySkip(asked):
			return nil // if it cannot be injected, each trial says why
		case !supported:
			restricted.skipped = append(restricted.skipped, asked.Name)
		case asked.Named:
			restricted.required = append(restricted.required, asked.Name)
		}
		restricted.families = append(restricted.families, asked.Name)
		if asked.IfSupported {
			restricted.optional = append(restricted.optional, asked.Name)
		}
	}
	if len(restricted.skipped) == len(restricted.families) {
		return nil
	}
	restricted.mixed = true
	*r = restricted
	for g, words := range all {
		if g != liveness {
			all[g] = xslices.Filter(words, func(w option[word]) bool { return slices.Contains(r.families, w.value.Family) })
		}
	}
	return all
}

// maySkip reports whether a hunt may pass without a family that cannot be injected.
func maySkip(asked requested.Word) bool {
	row := family.Named(asked.Name)
	if row.Custom || row.ByName {
		return false
	}
	return row.Default || !asked.Named || asked.IfSupported
}

// drawRequested chooses the faults of a seed that keeps the request's words. Some seeds inject
// only one of them, after a log line.
func (s *schedule) drawRequested(d *draw, r request) {
	s.usesInterval = true
	if s.triggers.available() && deal(d, "log line", aThirdOfSeeds) {
		f := r.words[s.random.IntN(len(r.words))]
		s.words.add(f.waiting(0, s.triggers.choose(s.random, usualMoments)))
		return
	}
	s.words = slices.Clone(r.words)
}

// drawMixed chooses the faults of a seed that draws from the restricted mix.
func (s *schedule) drawMixed(d *draw, r request) {
	if len(s.vocabulary[outages]) == 0 {
		for _, name := range r.families {
			if !slices.Contains(r.skipped, name) {
				s.words = append(s.words, newFault(name, anyShape))
			}
		}
		s.usesInterval = true
		return
	}
	// A wrong clock matters together with other faults and takes no time from them, so every seed has one.
	s.draw(d)
	if r.requires(fault.skewsClocks) && !s.words.has(fault.skewsClocks) {
		if s.ordersByClock {
			s.driftClocks()
		} else {
			s.skewClocks()
		}
	}
	// In real time, the default mix rarely changes members because that is slow. This user asked for it.
	if s.untimed && r.requires(fault.changesMembers) && !s.words.has(fault.changesMembers) {
		s.words.add(membership(anyShape))
	}
}

// requires reports whether a required family has a property.
func (r request) requires(property func(fault) bool) bool {
	return slices.ContainsFunc(r.required, func(name string) bool { return property(newFault(name, anyShape)) })
}

// wholeFamilies returns those that the fixed faults have without a shape, mode, option or trigger.
func wholeFamilies(c Config, text string) []string {
	faults, _ := c.nemesis(text) // A trial reports the error.
	schedule, _ := faults.(nemesis.Schedule)
	return xslices.FilterMap(schedule.Requested().Words, func(w requested.Word) (string, bool) { return w.Name, w.Whole })
}

// AllowsAny reports whether a seed that has a family may have any variant of it.
func (m *Mix) AllowsAny(family string) bool {
	return m.ChoosesVictims() || slices.Contains(m.wholeFamilies, family)
}

// ChoosesVictims reports whether seeds may inject any variant of the families that they use.
func (m *Mix) ChoosesVictims() bool { return m.faults != nil }

// Requested returns the families that the user or the target listed, if each seed injects only some
// of them. Skipped are those that cannot be injected.
func (m *Mix) Requested() (all, skipped []string) {
	if !m.request.mixed {
		return nil, nil
	}
	return m.request.families, m.request.skipped
}

// appliedTo returns a seed's faults with the request's if-supported, and its limit on clock errors. The other limits have
// shaped the vocabulary.
func (r request) appliedTo(drawn faults) (words faults) {
	for _, f := range drawn {
		f.IfSupported = slices.Contains(r.optional, f.Family) || slices.Contains(r.optional, f.second().Name)
		words = append(words, f)
	}
	if r.asked.MaxSkew > 0 && words.has(fault.skewsClocks) {
		words = append(words, fault{written: faulttext.MaxSkew(r.asked.MaxSkew)})
	}
	return words
}
