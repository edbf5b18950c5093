package campaign

import (
	"cmp"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Shard is one machine's share of a campaign's trials: Index of Of, from 0 on.
type Shard struct{ Index, Of int }

// maxFailures are so many trials in a row that could not be carried out that no more are tried.
const maxFailures = 3

// An Order says which trial comes next. It is for one goroutine.
type Order struct {
	cells  []*progress
	seeds  int // of each cell
	first  uint64
	shard  Shard
	places map[Cell]int
}

// A progress is how far a cell has come.
type progress struct {
	Cell
	weight float64
	next   int             // seed, from 0 on
	begun  map[uint64]bool // seeds
	failed int             // trials in a row that could not be carried out, the last ones
	trials int             // that have ended, of this campaign and the one before
	sorts  map[string]int  // trials that showed an anomaly
}

// NewOrder returns the order of so many seeds of each cell, from the first one on. Weights are those
// of the cells, 1 if there is none.
func NewOrder(cells []Cell, weights map[Cell]float64, first uint64, seeds int, shard Shard) *Order {
	o := &Order{seeds: seeds, first: first, shard: shard, places: map[Cell]int{}}
	for i, cell := range cells {
		o.places[cell] = i
		o.cells = append(o.cells, &progress{Cell: cell, weight: cmp.Or(weights[cell], 1), begun: map[uint64]bool{}, sorts: map[string]int{}})
	}
	return o
}

// Learn takes in what the campaign before has found.
func (o *Order) Learn(before ...Run) {
	for _, run := range before {
		if i, ok := o.places[run.Cell]; ok {
			o.cells[i].learn(run)
		}
	}
}

func (p *progress) learn(run Run) {
	p.trials++
	for _, name := range run.Anomalies {
		p.sorts[name]++
	}
}

// Done takes in a run of this campaign, which does not come again.
func (o *Order) Done(run Run) {
	if i, ok := o.places[run.Cell]; ok {
		p := o.cells[i]
		p.learn(run)
		p.begun[run.Seed] = true
		if p.failed++; run.Verdict != "" {
			p.failed = 0
		}
	}
}

// Next returns the trial that is expected to teach most, and false if there is none left. It does
// not come again.
func (o *Order) Next() (cell Cell, seed uint64, ok bool) {
	left := slices.DeleteFunc(slices.Clone(o.cells), func(p *progress) bool { return !o.left(p) })
	if len(left) == 0 {
		return cell, 0, false
	}
	p := slices.MaxFunc(left, func(a, b *progress) int {
		return cmp.Or(cmp.Compare(min(len(b.begun), 1), min(len(a.begun), 1)), cmp.Compare(a.worth(), b.worth()))
	})
	seed = o.first + uint64(p.next)
	p.begun[seed] = true
	return p.Cell, seed, true
}

// left moves on to the cell's next seed, if there is one in this shard, and trials of the cell can be
// carried out.
func (o *Order) left(p *progress) bool {
	if p.failed >= maxFailures {
		return false
	}
	place := o.places[p.Cell]
	for ; p.next < o.seeds; p.next++ {
		if (p.next*len(o.cells)+place)%o.shard.Of == o.shard.Index && !p.begun[o.first+uint64(p.next)] {
			return true
		}
	}
	return false
}

// worth estimates how likely the next trial of the cell shows an anomaly that none has shown: the
// share of trials with one that was seen once (Good, The Population Frequencies of Species and the
// Estimation of Population Parameters, Biometrika 40 (1953); Böhme, STADS: Software Testing as
// Species Discovery, TOSEM 27 (2018)), where one more is assumed, so that no cell is given up. What
// is always seen, or never, soon teaches little; what was seen once is worth another look.
func (p *progress) worth() float64 {
	once := xslices.Count(slices.Collect(maps.Values(p.sorts)), func(times int) bool { return times == 1 })
	return p.weight * float64(1+once) / float64(1+max(p.trials, len(p.begun)))
}
