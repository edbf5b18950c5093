package failedrun

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A plantedFailure needs some of 30 faults, which come one second apart and of which the last ones are the most suspect.
type plantedFailure struct {
	needed []int
	rate   float64 // of failures with new randomness
}

// reduce returns the kept events, and those of them that are certain.
func (p plantedFailure) reduce(seed uint64, attempts int) (kept, needed []int) {
	const count = 30
	events := make([]weight, count)
	for i := range events {
		at := time.Duration(i+1) * time.Second
		events[i] = weight{prior: faultPrior / float64(count-i), worth: 1, begins: at, acts: at}
	}
	r, random := newReduction(events), rand.New(rand.NewPCG(seed, 0))
	for ; attempts > 0; attempts -= 2 {
		batch := r.next(2)
		if len(batch) == 0 {
			break
		}
		for i, a := range batch {
			hasNeeded := !slices.ContainsFunc(a.omitted, func(e int) bool { return slices.Contains(p.needed, e) })
			undisturbed := len(p.needed) > 0 && a.exactUntil > events[slices.Max(p.needed)].acts
			batch[i].failed = hasNeeded && (undisturbed || random.Float64() < p.rate)
		}
		r.add(batch)
	}
	need := r.need()
	return r.kept, slices.DeleteFunc(slices.Clone(r.kept), func(i int) bool { return need(i) < certain })
}

func TestReductionFindsTheNeededEvents(t *testing.T) {
	testtier.Full(t, "runs many reductions")
	const seeds = 4
	for _, c := range []struct {
		plantedFailure
		exactly int // the least number of seeds that must end with exactly the needed events
	}{
		{plantedFailure{nil, 1}, seeds},
		{plantedFailure{[]int{3, 17, 28}, 1}, seeds},
		{plantedFailure{[]int{20, 27}, 0.6}, seeds * 3 / 4},
		{plantedFailure{[]int{28}, 0.25}, seeds * 3 / 4},
		{plantedFailure{[]int{20}, 0}, 0},
	} {
		exactly, blamed := 0, 0
		for seed := range uint64(seeds) {
			kept, needed := c.reduce(seed, briefBudget.replays)
			if slices.Equal(kept, c.needed) {
				exactly++
			}
			if slices.ContainsFunc(needed, func(e int) bool { return !slices.Contains(c.needed, e) }) {
				blamed++
			}
			if c.rate == 0 && kept[len(kept)-1] != c.needed[0] {
				t.Errorf("%v, seed %d: kept %v, want none after the needed event", c.plantedFailure, seed, kept)
			}
		}
		if exactly < c.exactly || blamed > 0 {
			t.Errorf("%v: of %d seeds, %d found the needed events and %d called another one needed", c.plantedFailure, seeds, exactly, blamed)
		}
	}
}

// In a run with 72 events of four families, the least suspect family is needed.
func TestReductionRulesOutFamiliesFirst(t *testing.T) {
	events := make([]weight, 72)
	for i := range events {
		events[i] = weight{prior: linkedFaultPrior / float64(i+1), worth: 1, family: string(rune('a' + i/18))}
	}
	for _, recurs := range []bool{true, false} {
		r := newReduction(events)
		for range 4 {
			batch := r.next(1)
			batch[0].failed = recurs && !slices.Contains(batch[0].omitted, 70)
			r.add(batch)
		}
		if recurs && !slices.Equal(r.kept, r.members("d")) {
			t.Errorf("four replays have left %v", r.kept)
		}
		if need := r.need()(r.members("a")...); !recurs && need > 0 {
			t.Errorf("four replays that all passed give the most suspect family a probability of %v", need)
		}
	}
}
