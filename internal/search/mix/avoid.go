package mix

import (
	"cmp"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A sighting is a finding in one trial.
type sighting struct {
	finding string // the key of a known finding, or else a signature or an anomaly
	known   bool
	after   []identity.Kind
}

// sightingsOf returns the first violation of each known finding in a trial, and the foremost of the new ones.
func sightingsOf(run *history.Run, result checker.Result) (all []sighting) {
	for i, v := range result.Foremost(run.Manifest.Claim) {
		s := sighting{finding: cmp.Or(v.Known, identity.Signature(v.Identity), string(v.Anomaly)), known: v.Known != ""}
		isForemost := i == 0 && result.AsClaimed == checker.NotAsClaimed
		isRepeated := slices.ContainsFunc(all, func(other sighting) bool { return other.finding == s.finding })
		if (s.known || isForemost) && !isRepeated {
			s.after = identity.Before(run, v.At())
			all = append(all, s)
		}
	}
	return all
}

// An avoidance finds out which kinds of events seeds must leave out, in order to get past the findings so far.
type avoidance struct {
	keepsGoing bool // new findings count too
	known      []identity.Known
	trials     map[identity.Kind]int
	seen       map[string][][]identity.Kind // what preceded each finding, in each trial
}

func newAvoidance(claim history.Claim, keepsGoing bool) *avoidance {
	return &avoidance{
		keepsGoing: keepsGoing,
		known:      policy.Of(claim).Known(),
		trials:     map[identity.Kind]int{},
		seen:       map[string][][]identity.Kind{},
	}
}

// add records a trial with events of some kinds.
func (a *avoidance) add(kinds []identity.Kind, sightings []sighting) {
	for _, kind := range kinds {
		a.trials[kind]++
	}
	for _, s := range sightings {
		if s.known || a.keepsGoing {
			a.seen[s.finding] = append(a.seen[s.finding], s.after)
		}
	}
}

// kinds returns few kinds without which none of the findings has occurred. A finding that needs no event is ignored.
func (a *avoidance) kinds() (avoided []identity.Kind) {
	seen := maps.Clone(a.seen)
	for _, k := range a.known {
		if !k.HasSignature() || len(seen[k.Text]) == 0 { // The needs of a signature are only a first guess.
			seen[k.Text] = [][]identity.Kind{k.Needs}
		}
	}
	for _, finding := range slices.Sorted(maps.Keys(seen)) {
		left := seen[finding]
		if slices.ContainsFunc(left, func(after []identity.Kind) bool { return len(after) == 0 }) {
			continue
		}
		for {
			left = xslices.Filter(left, func(after []identity.Kind) bool { return !anyOf(after, avoided) })
			if len(left) == 0 {
				break
			}
			avoided = append(avoided, a.likeliest(left))
		}
	}
	return avoided
}

// likeliest returns the kind that preceded most of the sightings. Among equals, it prefers the one that fewest other
// trials had. Most seeds have some delay, so that counts only if nothing else is left.
func (a *avoidance) likeliest(sightings [][]identity.Kind) identity.Kind {
	all := slices.Concat(sightings...)
	counts := map[identity.Kind]int{}
	for _, kind := range all {
		if !kind.OnlyDelays() {
			counts[kind]++
		}
	}
	return slices.MinFunc(all, func(x, y identity.Kind) int {
		return cmp.Or(cmp.Compare(counts[y], counts[x]), cmp.Compare(a.trials[x], a.trials[y]))
	})
}

func anyOf(kinds, wanted []identity.Kind) bool {
	return slices.ContainsFunc(kinds, func(k identity.Kind) bool { return slices.Contains(wanted, k) })
}

// drawAvoided decides whether a seed avoids the findings. The others show whether those still occur, and look for
// further bugs that need the same events.
func (d *draw) drawAvoided() {
	if len(d.learned.avoid) > 0 && deal(d, "findings", mostSeeds) {
		d.avoided = d.learned.avoid
	}
	delete(d.choices, "findings") // so that no favor changes the shares
}

// allows reports whether the seed may inject a fault.
func (m *Mix) allows(d *draw, f fault) bool {
	family := history.Event{Family: f.Family}.Of()
	for _, custom := range m.families {
		if custom.Name == f.Family {
			family = custom.Family
		}
	}
	return !anyOf(identity.KindsOf(family), xslices.Map(d.avoided, identity.Kind.General))
}

// withoutAvoided removes the faults that the seed avoids, and the modifiers if nothing else is left.
func (m *Mix) withoutAvoided(d *draw, all faults) faults {
	kept := xslices.Filter(all, func(f fault) bool { return m.allows(d, f) })
	if len(d.avoided) > 0 && xslices.Count(kept, fault.isModifier) == len(kept) {
		return nil
	}
	return kept
}

// Avoided returns the kinds of events that the trial with a seed has left out because of earlier or known findings. It
// then forgets that trial.
func (m *Mix) Avoided(seed uint64) []identity.Kind {
	stored, _ := m.avoided.LoadAndDelete(seed)
	kinds, _ := stored.([]identity.Kind)
	return kinds
}
