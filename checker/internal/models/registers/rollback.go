package registers

import (
	"context"
	"maps"
	"math"
	"slices"
	"sort"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/register"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// sightings say when the updates of a key were present.
type sightings struct {
	// shown is, for each step, the update that it is or that it certainly read, or -1.
	shown []int32
	// last is, for each update, the latest call of an observer. It is register.Never for a final read.
	last []int64
}

func (f *facts) sightings() sightings {
	seen := sightings{shown: slices.Repeat([]int32{-1}, len(f.steps)), last: slices.Repeat([]int64{math.MinInt64}, len(f.steps))}
	origins := f.origins()
	for i := range int32(len(f.steps)) {
		s := &f.steps[i]
		if f.observed(i) && !f.phantom[i] && s.From != register.Nothing {
			if sources := f.sourcesOf(i); len(sources) == 1 {
				seen.shown[i] = sources[0]
			} else {
				seen.shown[i] = origins.onlySource(i)
			}
		}
		if w := seen.shown[i]; w >= 0 && s.Call >= int64(f.final) {
			seen.last[w] = register.Never
		} else if w >= 0 {
			seen.last[w] = s.Call
		}
		if s.Writes() && s.Ret != register.Never {
			seen.shown[i] = i
		}
	}
	return seen
}

// onlyLoses reports whether lost commits explain what the observers missed, and returns them. A
// register that loses updates can go from A to B and back to A, but cannot show B again.
func (f *facts) onlyLoses(ctx context.Context) (lost []*history.Operation, explained bool) {
	seen := f.sightings()
	observers, refusals := make([][]int32, f.values), make([][]int32, f.values)
	for i := range int32(len(f.steps)) {
		if s := &f.steps[i]; s.Not {
			refusals[s.From] = append(refusals[s.From], i)
		} else if f.observed(i) && !f.phantom[i] {
			observers[s.From] = append(observers[s.From], i)
		}
	}
	for i, w := range seen.shown {
		if w < 0 {
			continue
		}
		if r := f.firstAfter(refusals[f.steps[w].To], int32(i)); r >= 0 && f.steps[r].Ret < seen.last[w] {
			return nil, false
		}
	}
	missed := map[int32]bool{}
	for v, of := range observers {
		if len(of) == 0 {
			continue
		}
		first := int32(0)
		if writers := f.index.Writers(register.Value(v)); len(writers) > 0 {
			first = min(writers[0], of[0])
		}
		for i := first; i < of[len(of)-1]; i++ {
			w, r := seen.shown[i], f.firstAfter(of, i)
			if w < 0 || r < 0 || int(f.steps[w].To) == v || !f.older(r, i) && !f.older(r, w) {
				continue
			}
			if f.steps[r].Ret < seen.last[w] || f.steps[w].Ret == register.Never {
				return nil, false
			}
			missed[w] = true
		}
		if ctx.Err() != nil || f.comesBack(register.Value(v)) {
			return nil, false
		}
	}
	return xslices.Map(slices.Sorted(maps.Keys(missed)), f.operation), true
}

// comesBack reports whether a value with several writes was seen when all of those so far must have been lost.
// It counts them, because it is open which one an observer saw.
func (f *facts) comesBack(v register.Value) bool {
	writers := f.index.Writers(v)
	if v == register.Nothing || len(writers) < 2 {
		return false
	}
	// A bound says how many of the writes had at least been made, and lost, when a step returned.
	type bound struct {
		step       *register.Step
		made, lost int
	}
	var open []bound
	var acknowledged, made, lost int
	for i := range int32(len(f.steps)) {
		s := &f.steps[i]
		returned := func(b bound) bool { return b.step.Ret < s.Call }
		for _, b := range xslices.Filter(open, returned) {
			if b.step.To == v {
				acknowledged++
			}
			made, lost = max(made, b.made, acknowledged), max(lost, b.lost)
		}
		open = slices.DeleteFunc(open, returned)
		b := bound{step: s}
		switch {
		case s.Ret == register.Never:
			continue
		case !f.observed(i) || f.phantom[i]:
		case s.From == v && lost >= len(f.sourcesOf(i)):
			return true
		case s.From == v:
			b.made = lost + 1
		case !slices.ContainsFunc(writers, func(w int32) bool { return !f.older(i, w) }):
			b.lost = made
		}
		open = append(open, b)
	}
	return false
}

// firstAfter returns the first of some steps that was called after step i returned, or -1.
func (h *object) firstAfter(steps []int32, i int32) int32 {
	n := sort.Search(len(steps), func(n int) bool { return h.steps[steps[n]].Call > h.steps[i].Ret })
	if n == len(steps) {
		return -1
	}
	return steps[n]
}

// blameLoss turns the stale reads of a key into lost commits.
func (v *verdict) blameLoss(lost []*history.Operation) {
	for i := range v.found {
		if c := &v.found[i]; c.name == anomaly.StaleRead {
			c.name, c.atOdds = anomaly.LostCommit, false
		}
	}
	v.counts.BlameLoss(lost)
}
