package campaign

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
)

// A Tally is what the trials of one cell have shown.
type Tally struct {
	Cell     Cell
	Trials   int // that were carried out
	Failures int // that could not be
	Invalid  int
	Broken   int // not as claimed
	// Undecided are neither as claimed nor not. A trial that only left promises unexercised counts as
	// a pass if other trials of the target have checked those.
	Undecided int
	// Anomalies are ordered by how many runs showed them.
	Anomalies []Count
	// Unexpected names, in alphabetical order, what contradicted the claim in any run.
	Unexpected []string
	// NotTested is what all trials have left out.
	NotTested counts.NotTested
	// Promises are those of all trials. Each is broken if it broke in any, and otherwise held if it held in any.
	Promises checker.Promises
	// First is the median time to the first violation, on the runs' own clocks, of those that have
	// one; 0 if none has.
	First time.Duration
	// Worst is a run to look at: of those not as claimed, else of those that are no pass, the one in
	// which the violation came soonest; one that was kept, if any was.
	Worst Run
}

// A Count is how many runs showed an anomaly. It is New if the campaign before tried the cell, and
// did not see it.
type Count struct {
	Anomaly string
	Runs    int
	New     bool
}

// Sum returns the tallies of a campaign's runs, given those of the campaign before. The worst cells
// come first.
func Sum(runs, before []Run) []Tally {
	known := map[Cell]map[string]bool{}
	for _, run := range before {
		if known[run.Cell] == nil {
			known[run.Cell] = map[string]bool{}
		}
		for _, anomaly := range run.Anomalies {
			known[run.Cell][anomaly] = true
		}
	}
	cells := map[Cell][]Run{}
	for _, run := range poolEvidence(runs) {
		cells[run.Cell] = append(cells[run.Cell], run)
	}
	var all []Tally
	for cell, runs := range cells {
		all = append(all, sum(cell, runs, known[cell]))
	}
	slices.SortFunc(all, func(a, b Tally) int {
		return cmp.Or(cmp.Compare(min(b.Broken, 1), min(a.Broken, 1)), cmp.Compare(b.Invalid, a.Invalid), cmp.Compare(b.Undecided, a.Undecided), compare(a.Cell, b.Cell))
	})
	return all
}

func compare(a, b Cell) int {
	return cmp.Or(cmp.Compare(a.Target, b.Target), cmp.Compare(a.Workload, b.Workload), cmp.Compare(a.Nemesis, b.Nemesis), cmp.Compare(a.World, b.World), cmp.Compare(a.Flags, b.Flags))
}

func sum(cell Cell, runs []Run, known map[string]bool) Tally {
	t := Tally{Cell: cell, Promises: totalPromises(runs)}
	shown := map[string]int{}
	var firsts []time.Duration
	for _, run := range runs {
		if run.Verdict == "" {
			t.Failures++
			continue
		}
		if t.Trials++; t.Trials == 1 {
			t.NotTested = slices.Clone(run.NotTested)
		}
		t.NotTested = slices.DeleteFunc(t.NotTested, func(c counts.Untested) bool { return !slices.Contains(run.NotTested, c) })
		if run.Verdict == checker.Invalid {
			t.Invalid++
		}
		switch run.AsClaimed {
		case checker.NotAsClaimed:
			t.Broken++
			t.Unexpected = append(t.Unexpected, run.Unexpected...)
		case checker.Undecided:
			t.Undecided++
		}
		for _, anomaly := range run.Anomalies {
			shown[anomaly]++
		}
		if run.First > 0 {
			firsts = append(firsts, run.First)
		}
	}
	slices.Sort(t.Unexpected)
	t.Unexpected = slices.Compact(t.Unexpected)
	for _, anomaly := range frequency.Ranked(shown) {
		t.Anomalies = append(t.Anomalies, Count{anomaly, shown[anomaly], known != nil && !known[anomaly]})
	}
	if slices.Sort(firsts); len(firsts) > 0 {
		t.First = (firsts[(len(firsts)-1)/2] + firsts[len(firsts)/2]) / 2
	}
	t.Worst = slices.MinFunc(runs, func(a, b Run) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(min(len(b.Dir), 1), min(len(a.Dir), 1)), cmp.Compare(min(b.First, 1), min(a.First, 1)), cmp.Compare(a.First, b.First), cmp.Compare(a.Seed, b.Seed))
	})
	return t
}

// rank orders runs by how much they need to be looked at.
func (r Run) rank() int {
	switch {
	case r.AsClaimed == checker.NotAsClaimed:
		return 0
	case r.Verdict == "":
		return 1
	case r.AsClaimed == checker.Undecided:
		return 2
	case r.Verdict == checker.Invalid:
		return 3
	}
	return 4
}
