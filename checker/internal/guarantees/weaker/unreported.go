package weaker

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/guarantees/sessions"
	"github.com/rashomon-io/rashomon/checker/internal/guarantees/stale"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/checker/internal/models/search"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// A versionWindow holds the latest states of a versioned register, the newest first. A write of
// unknown outcome reports no version, so a read may be the first to show it.
type versionWindow [stale.Most + 1]struct {
	value register.Value
	exact bool
	// version is exact, or else that of an earlier state, which this one's exceeds.
	version int64
}

func newVersionWindow() (w versionWindow) {
	for i := range w {
		w[i].value, w[i].version = register.None, sessions.NoVersion
	}
	w[0].value = register.Nothing
	return w
}

// after returns the window after a step, or false if the step is impossible with reads that are
// at most behind versions old.
func (w versionWindow) after(s register.Step, version int64, behind int) (versionWindow, bool) {
	reported := version != sessions.NoVersion
	if s.Writes() {
		if s.Observes() && s.From != w[0].value || reported && version <= w[0].version {
			return w, false
		}
		copy(w[1:behind+1], w[:])
		w[0].value, w[0].exact, w[0].version = s.To, reported, max(version, w[0].version)
		return w, true
	}
	var matches []versionWindow
	for i, held := range w[:behind+1] {
		if held.value != s.From {
			continue
		}
		if !reported || held.exact && held.version == version {
			return w, true
		}
		if next, ok := w.showing(i, version); ok {
			matches = append(matches, next)
		}
	}
	if len(matches) == 1 { // otherwise it stays open which state has the version
		return matches[0], true
	}
	return w, len(matches) > 0
}

// showing returns the window after a read has shown the version of state i.
func (w versionWindow) showing(i int, version int64) (versionWindow, bool) {
	possible := !w[i].exact && version > w[i].version
	w[i].exact, w[i].version = true, version
	for i--; i >= 0; i-- {
		possible = possible && (!w[i].exact || w[i].version > version)
		w[i].version = max(w[i].version, version)
	}
	return w, possible
}

// unreportedEffort bounds each search for a smaller witness, and a thousand times as much the first search.
const unreportedEffort = 100_000

// searchVersions searches for an order within a staleness bound if some write that matters
// reported no version. It returns a witness if there is none.
func (k *key) searchVersions(ctx context.Context, g guarantee.Guarantee, bytes uint64) ([]int32, error) {
	all := xslices.Indices[int32](len(k.steps))
	kept := k.withoutUnobserved(all, func(s int32) bool { return k.steps[s].Ret == register.Never })
	if !slices.ContainsFunc(kept, func(s int32) bool { return k.versions[s] == sessions.NoVersion }) {
		return nil, nil
	}
	switch answer := k.searchSteps(ctx, g, kept, bytes, 1000*unreportedEffort); answer.Verdict {
	case search.Valid:
		return nil, nil
	case search.Unknown:
		return nil, cmp.Or(answer.Err, stale.ErrBudget)
	case search.Invalid:
	}
	model.LeavePieces(ctx, len(kept), func(from, to int) int {
		dropped := func(s int32) bool { return kept[from] <= s && s <= kept[to-1] }
		fewer := k.withoutUnobserved(slices.DeleteFunc(slices.Clone(kept), func(s int32) bool { return dropped(s) && !k.steps[s].Writes() }), dropped)
		if len(fewer) < len(kept) && k.searchSteps(ctx, g, fewer, bytes, unreportedEffort).Verdict == search.Invalid {
			kept = fewer
		}
		return len(kept)
	})
	for i, s := range kept {
		kept[i] = k.of[s]
	}
	return kept, nil
}

// withoutUnobserved removes those of the selected writes whose value none of the steps observes.
func (k *key) withoutUnobserved(steps []int32, selected func(int32) bool) []int32 {
	observed := xslices.Set(steps, func(s int32) register.Value { return k.steps[s].From })
	return slices.DeleteFunc(steps, func(s int32) bool { return k.steps[s].Writes() && selected(s) && !observed[k.steps[s].To] })
}

func (k *key) searchSteps(ctx context.Context, g guarantee.Guarantee, steps []int32, bytes uint64, effort int) search.Answer {
	steps = slices.Clone(steps)
	slices.SortStableFunc(steps, func(a, b int32) int { return cmp.Compare(k.callOf(a, g), k.callOf(b, g)) })
	operations, reported := make([]search.Operation, len(steps)), map[int64]bool{sessions.NoVersion: true}
	for i, s := range steps {
		operations[i] = search.Operation{Call: k.callOf(s, g), Ret: k.steps[s].Ret}
		reported[k.versions[s]] = reported[k.versions[s]] || k.steps[s].Writes()
	}
	model := search.Comparable(newVersionWindow(), func(w versionWindow, i int) (versionWindow, bool) {
		s := steps[i]
		next, ok := w.after(k.steps[s], k.versions[s], g.Versions)
		if k.steps[s].Writes() || !reported[k.versions[s]] {
			return next, ok
		}
		return w, ok && next == w // the version belongs to the write that reported it
	})
	model.ReadOnly = func(i int) bool { return !k.steps[steps[i]].Writes() && reported[k.versions[steps[i]]] }
	s := search.NewGeneric(model, operations, search.NewMemory(bytes))
	s.Run(ctx, effort)
	return s.Answer()
}

// callOf returns the earliest time at which a step may take effect under a staleness bound.
func (k *key) callOf(s int32, g guarantee.Guarantee) int64 {
	if k.steps[s].Writes() {
		return k.steps[s].Call
	}
	return k.steps[s].Call - int64(g.Time)
}

// explainsVersions reports whether an order of operations, by their indices in j.order, gives each
// version one write. The search for the order looks only at values and precedence.
func (j *judge) explainsVersions(order []int32) bool {
	windows := slices.Repeat([]versionWindow{newVersionWindow()}, len(j.keys))
	for _, i := range order {
		p := j.order[i]
		k := j.keys[p.key]
		next, ok := windows[p.key].after(k.steps[p.step], k.versions[p.step], 0)
		if !ok {
			return false
		}
		windows[p.key] = next
	}
	return true
}
