package hunt

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/counts"
)

// A caveatTally finds the caveats that apply to a whole hunt. One seed makes up for the caveat of
// another if it lacks that caveat, and injected a fault of the caveat's family if there is one.
type caveatTally struct {
	seen     counts.Caveats
	trials   map[string]int        // that injected each family; "" counts all trials
	affected map[counts.Caveat]int // of those trials, the ones with each caveat
}

func (c *caveatTally) add(result checker.Result) {
	if c.trials == nil {
		c.trials, c.affected = map[string]int{}, map[counts.Caveat]int{}
	}
	c.trials[""]++
	for family := range result.Statistics.Faults {
		c.trials[family]++
	}
	for _, caveat := range result.Caveats {
		c.note(caveat)
		if caveat.Family == "" || result.Statistics.Faults[caveat.Family] > 0 {
			c.affected[caveat]++
		}
	}
}

// note adds a caveat that stands unless some seed makes up for it.
func (c *caveatTally) note(caveat counts.Caveat) {
	if !slices.Contains(c.seen, caveat) {
		c.seen = append(c.seen, caveat)
	}
}

// standing returns the caveats that no seed made up for.
func (c *caveatTally) standing() (caveats counts.Caveats) {
	for _, caveat := range c.seen {
		if c.affected[caveat] == c.trials[caveat.Family] {
			caveats = append(caveats, caveat)
		}
	}
	return caveats
}
