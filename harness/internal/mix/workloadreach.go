package mix

import (
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/internal/world/sites"
)

// reachShare is the percentage of the ordinary seeds that weight the workloads by the code that they reach. The
// fixed weights favor strong checkers, so a large part of a server could otherwise get a few seeds in a hundred.
const reachShare = 40

// workloadByReach returns the workload of a seed, or "" if the fixed weights decide.
func (m *Mix) workloadByReach(seed uint64, learned knowledge) string {
	random := reachStream.of(seed)
	if len(m.workloads) == 0 || !percent(random, reachShare) {
		return ""
	}
	return choose(random, learned.workloads)
}

// A reachTable counts the trials of each workload, and those of them that visited each site.
type reachTable struct {
	trials map[string]int
	visits map[sites.Site]map[string]int
}

func newReachTable() reachTable {
	return reachTable{trials: map[string]int{}, visits: map[sites.Site]map[string]int{}}
}

func (table reachTable) add(workload string, visits []sites.Visits) {
	if workload == "" || len(visits) == 0 {
		return
	}
	table.trials[workload]++
	for _, v := range visits {
		if table.visits[v.Site] == nil {
			table.visits[v.Site] = map[string]int{}
		}
		table.visits[v.Site][workload]++
	}
}

// weights returns the workloads that have sites of their own, weighted by the number of those. A workload owns a
// site if most of its trials visit it, which sets it apart from the sites of rare faults, and if at most half of
// the workloads ever have. Several owners share a site.
func (table reachTable) weights() (weights []option[string]) {
	const siteWeight = 60 // divisible by the usual numbers of owners
	owned := map[string]int{}
	for _, visitors := range table.visits {
		if 2*len(visitors) > len(table.trials) {
			continue
		}
		for workload, count := range visitors {
			if 2*count > table.trials[workload] {
				owned[workload] += max(siteWeight/len(visitors), 1)
			}
		}
	}
	for _, workload := range slices.Sorted(maps.Keys(owned)) {
		weights = append(weights, option[string]{workload, owned[workload]})
	}
	return weights
}
