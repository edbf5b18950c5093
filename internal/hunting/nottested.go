package hunting

import (
	"slices"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// An untestedTally finds what no seed of a hunt has tested. A seed makes up for another one's entry if it lacks that
// entry, and has injected a fault of its family or has run a model with its feature.
type untestedTally struct {
	seen     counts.NotTested
	trials   map[string]int               // that injected each family; "" counts all trials
	affected map[counts.Untested]int      // of those trials, the ones with each entry
	models   map[string]int               // the trials of each model
	modelsOf map[counts.Untested][]string // whose trials have had each entry
}

func (c *untestedTally) add(result checker.Result) {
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
	for _, entry := range result.NotTested {
		c.modelsOf[entry] = xslices.Distinct(append(c.modelsOf[entry], result.Model))
		if entry.Family == "" || result.Statistics.Faults[entry.Family] > 0 {
			c.affected[entry]++
		}
	}
}

// standing returns the entries that no seed made up for.
func (c *untestedTally) standing() counts.NotTested {
	return xslices.Filter(c.seen, func(entry counts.Untested) bool {
		if entry.Feature != "" {
			return c.affected[entry] == xslices.Sum(c.modelsOf[entry], func(model string) int { return c.models[model] })
		}
		return c.affected[entry] == c.trials[entry.Family]
	})
}

// listUninjected names the listed families that no seed injected. The arguments are those of [mix.Mix.Requested].
func (r *Result) listUninjected(families, skipped []string) {
	if r.Conformance() == checker.NotAsClaimed {
		return
	}
	for _, family := range families {
		switch {
		case slices.Contains(skipped, family):
			r.NotTested = append(r.NotTested, counts.Skipped(family))
		case r.Faults[family] == 0 && !slices.ContainsFunc(r.NotTested, func(c counts.Untested) bool { return c.Family == family }):
			r.NotTested = append(r.NotTested, counts.Untested{Text: "no seed injected some fault families", Family: family})
		}
	}
}

// listUnused adds an entry for each of the client's workloads that no seed ran.
func (r *Result) listUnused(workloads []string) {
	if r.Conformance() == checker.NotAsClaimed || r.Trials == 0 {
		return
	}
	for _, name := range workloads {
		r.NotTested = append(r.NotTested, counts.Untested{Text: "some workloads were never run", Feature: name})
	}
}
