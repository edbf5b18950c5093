package mix

import (
	"math/rand/v2"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// triesPerEpisode is among how many random candidates the next episode is chosen.
const triesPerEpisode = 200

// A candidate is an episode that a hunt may play.
type candidate struct {
	episode.Episode
	outage, second, crash *family.Row
	// choices has a number for each of its choices, which is unique among all dimensions.
	choices [episode.Dimensions]int
}

// A cover counts how often a hunt's seeds have drawn each pair and each triple of choices. It chooses greedily among random
// candidates, as in Cohen et al., "The AETG system", IEEE TSE 23(7), 1997. Only the seed whose turn it is uses it.
type cover struct {
	choices        int   // their number
	pairs, triples []int // by the numbers of the choices
	// byWorkload has the counts of the single choices for each workload, because each runs other code of the state machine.
	byWorkload map[string][]int
}

// newCover numbers the choices of the candidates.
func newCover(all []*candidate) *cover {
	numbers := map[episode.Choice]int{}
	for _, c := range all {
		for d, choice := range c.Choices() {
			if _, known := numbers[choice]; !known {
				numbers[choice] = len(numbers)
			}
			c.choices[d] = numbers[choice]
		}
	}
	n := len(numbers)
	return &cover{choices: n, pairs: make([]int, n*n), triples: make([]int, n*n*n), byWorkload: map[string][]int{}}
}

// visit calls pair and triple with the counts of the candidate's combinations. The first triple has the victims and their
// two faults.
func (v *cover) visit(c *candidate, pair, triple func(count *int)) {
	for i, first := range c.choices {
		for j := i + 1; j < len(c.choices); j++ {
			both := first*v.choices + c.choices[j]
			pair(&v.pairs[both])
			for _, third := range c.choices[j+1:] {
				triple(&v.triples[both*v.choices+third])
			}
		}
	}
}

// take returns the one of some random candidates that adds most to a trial with a workload, and notes that it was drawn.
func (v *cover) take(random *rand.Rand, workload string, candidates []*candidate) (best *candidate) {
	if v.byWorkload[workload] == nil {
		v.byWorkload[workload] = make([]int, v.choices)
	}
	withWorkload := v.byWorkload[workload]
	most := -1.0
	for range triesPerEpisode {
		c := candidates[random.IntN(len(candidates))]
		newChoices := xslices.Count(c.choices[:], func(choice int) bool { return withWorkload[choice] == 0 })
		if gain := v.gain(c) + float64(newChoices); gain > most {
			best, most = c, gain
		}
	}
	for _, choice := range best.choices {
		withWorkload[choice]++
	}
	v.note(best)
	return best
}

func (v *cover) note(c *candidate) {
	add := func(count *int) { *count++ }
	v.visit(c, add, add)
}

// gain returns what a candidate would add: its new pairs, and to a lesser degree its rare triples.
func (v *cover) gain(c *candidate) (gain float64) {
	const usualTriple = 0.05
	worth := c.worthOfFaults()
	v.visit(c, func(count *int) {
		if *count == 0 {
			gain++
		}
	}, func(count *int) {
		gain += worth / float64(1+*count) // A part remains, because an episode gives a race only one try.
		worth = usualTriple
	})
	return gain
}

// worthOfFaults returns how many pairs the triple of the victims and their two faults is worth. It decides which code runs.
func (c *candidate) worthOfFaults() float64 {
	keepsMemory := c.outage.Cuts || c.outage.Freezes()
	switch {
	case c.Victims == episode.All && c.outage.LosesUnsyncedData: // No replica keeps what it has not synced.
		return 4
	case c.Victims != episode.Leader:
		return 1
	case keepsMemory && c.With == episode.ClockBack: // By its own clock, it has not been away. Leases assume otherwise.
		return 4
	}
	return 2
}

// hasPairsOf reports whether seeds have drawn all pairs of some candidates.
func (v *cover) hasPairsOf(candidates []*candidate) bool {
	return !slices.ContainsFunc(candidates, func(c *candidate) (isNew bool) {
		v.visit(c, func(count *int) { isNew = isNew || *count == 0 }, func(*int) {})
		return isNew
	})
}

// preferring returns the candidates that have a property, or all if none has.
func preferring(all []*candidate, has func(*candidate) bool) []*candidate {
	if some := xslices.Filter(all, has); len(some) > 0 {
		return some
	}
	return all
}
