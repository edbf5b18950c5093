package campaign

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
)

func cells(names ...string) (all []Cell) {
	for _, name := range names {
		all = append(all, Cell{Target: name})
	}
	return all
}

// Of three cells, one always violates, one never does, and one has done so once.
func TestOrder(t *testing.T) {
	all := cells("always", "never", "once", "new")
	o := NewOrder(all, nil, 1, 100, Shard{0, 1})
	for seed := range uint64(10) {
		for i, shows := range []bool{true, false, seed == 3} {
			run := Run{Cell: all[i], Seed: 1 + seed, Verdict: checker.Valid}
			if shows {
				run.Anomalies = []string{"stale read"}
			}
			o.Done(run)
		}
	}
	if cell, seed, ok := o.Next(); !ok || cell != all[3] || seed != 1 {
		t.Errorf("first comes %v, seed %d, %t", cell, seed, ok)
	}
	tally := map[string]int{}
	for range 60 {
		cell, seed, _ := o.Next()
		o.Done(Run{Cell: cell, Seed: seed, Verdict: checker.Valid})
		tally[cell.Target]++
	}
	if tally["once"] <= tally["never"] || tally["once"] <= tally["always"] || tally["never"] == 0 {
		t.Errorf("then %v", tally)
	}
}

func TestWeights(t *testing.T) {
	all := cells("light", "heavy")
	o := NewOrder(all, map[Cell]float64{all[1]: 3}, 1, 100, Shard{0, 1})
	tally := map[string]int{}
	for range 40 {
		cell, _, _ := o.Next()
		tally[cell.Target]++
	}
	if tally["light"] != 10 {
		t.Errorf("a weight of 3 gives %v", tally)
	}
}

// However the trials are shared, and whatever was done before, each comes once.
func TestEachTrialComesOnce(t *testing.T) {
	all := cells("a", "b", "c")
	for _, of := range []int{1, 2, 3, 4, 20} {
		seen := map[string]int{}
		for index := range of {
			before := NewOrder(all, nil, 5, 7, Shard{index, of})
			after := NewOrder(all, nil, 5, 7, Shard{index, of})
			for i := 0; ; i++ {
				o := before
				if i >= 2 { // killed, and gone on
					o = after
				}
				cell, seed, ok := o.Next()
				if !ok {
					break
				}
				seen[fmt.Sprint(cell.Target, seed)]++
				after.Done(Run{Cell: cell, Seed: seed, Verdict: checker.Valid})
			}
		}
		if len(seen) != 21 || slices.Max(slices.Collect(maps.Values(seen))) != 1 {
			t.Errorf("%d shards: %v", of, seen)
		}
	}
}

// A cell whose trials cannot be carried out is given up.
func TestFailures(t *testing.T) {
	o := NewOrder(cells("redis"), nil, 1, 100, Shard{0, 1})
	for tries := 0; ; tries++ {
		cell, seed, ok := o.Next()
		if !ok {
			if tries != maxFailures {
				t.Errorf("given up after %d tries", tries)
			}
			return
		}
		o.Done(Run{Cell: cell, Seed: seed})
	}
}
