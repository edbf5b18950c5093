// Package workloads holds what clients do to a system, and what must then hold:
// one file a workload. Each names the small interface that a target's client
// implements to get it.
//
// A client gets a workload by having its methods, such as those of [RegisterClient]. A System chooses one by name, and a
// harness.Trial by value:
//
//	trial.Workload = workloads.Register{ReadPercent: 90}
//
// [New] makes a workload of your own operations and model.
package workloads

import (
	"fmt"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
)

// All returns the workloads with their defaults, in the order of lists. They are
// made anew, because some serve one trial only.
func All() []harness.Workload {
	all := []harness.Workload{Register{}, Set{}, Counter{}, Queue{}, &Lock{}, Bank{}, IDs{}, Log{}, AtomicCommit{}}
	for _, mix := range Mixes {
		all = append(all, &Transactions{Mix: mix})
	}
	return append(all, &KV{}, &Watch{}, &Lease{})
}

// ByName returns the workload that --workload names, for one trial: one of All or of a
// user's own.
func ByName(name string, own ...harness.Workload) (harness.Workload, error) {
	var names []string
	for _, workload := range append(All(), own...) {
		if workload.Name() == name {
			return workload, nil
		}
		names = append(names, workload.Name())
	}
	if !workloadtable.Of(name).HasClients() {
		return onlyDrivers{name: name}, nil
	}
	return nil, fmt.Errorf("unknown workload %q (available: %s)", name, strings.Join(names, ", "))
}
