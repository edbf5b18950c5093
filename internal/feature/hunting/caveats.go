package hunting

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A caveatTally finds the caveats that apply to a whole hunt. One seed makes up for the caveat of
// another if it lacks that caveat, and injected a fault of the caveat's family if there is one.
// A caveat about a feature needs a seed whose model has that feature.
type caveatTally struct {
	seen     counts.NotTested
	trials   map[string]int               // that injected each family; "" counts all trials
	affected map[counts.Untested]int      // of those trials, the ones with each caveat
	models   map[string]int               // the trials of each model
	modelsOf map[counts.Untested][]string // whose trials have had each caveat
}

func (c *caveatTally) add(result checker.Result) {
	if c.trials == nil {
		c.trials, c.affected = map[string]int{}, map[counts.Untested]int{}
		c.models, c.modelsOf = map[string]int{}, map[counts.Untested][]string{}
	}
	c.models[result.Model]++
	c.trials[""]++
	for family := range result.Statistics.Faults {
		c.trials[family]++
	}
	c.seen = xslices.Distinct(append(c.seen, result.NotTested...))
	for _, caveat := range result.NotTested {
		c.modelsOf[caveat] = xslices.Distinct(append(c.modelsOf[caveat], result.Model))
		if caveat.Family == "" || result.Statistics.Faults[caveat.Family] > 0 {
			c.affected[caveat]++
		}
	}
}

// standing returns the caveats that no seed made up for.
func (c *caveatTally) standing() (caveats counts.NotTested) {
	return xslices.Filter(c.seen, func(caveat counts.Untested) bool {
		if caveat.Feature != "" {
			return c.affected[caveat] == xslices.Sum(c.modelsOf[caveat], func(model string) int { return c.models[model] })
		}
		return c.affected[caveat] == c.trials[caveat.Family]
	})
}

// accountFor checks that the seeds together tested the families that the user listed, of which each
// seed injected only some. The arguments are those of [mix.Mix.Requested].
func (r *Result) accountFor(families, skipped, required []string) {
	if r.Conformance() == checker.NotAsClaimed {
		return
	}
	for _, family := range families {
		switch {
		case slices.Contains(skipped, family):
			r.NotTested = append(r.NotTested, counts.Skipped(family))
		case r.Faults[family] == 0 && !slices.ContainsFunc(r.NotTested, func(c counts.Untested) bool { return c.Family == family }):
			r.NotTested = append(r.NotTested, counts.Untested{Text: "no seed injected some fault families", Family: family})
		case slices.Contains(required, family) && slices.Contains(r.NotTested, counts.Unreached(family)):
			// As in a single run, the other families do not make up for it.
			for reason, seeds := range r.Vacuous {
				r.Undecided[reason] += seeds
			}
			clear(r.Vacuous)
		}
	}
}

// listUnused adds a caveat for each of the client's workloads that no seed ran.
func (r *Result) listUnused(workloads []string) {
	if r.Conformance() == checker.NotAsClaimed || r.Trials == 0 {
		return
	}
	for _, name := range workloads {
		r.NotTested = append(r.NotTested, counts.Untested{Text: "some workloads were never run", Feature: name})
	}
}
