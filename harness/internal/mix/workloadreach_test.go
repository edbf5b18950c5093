package mix

import (
	"reflect"
	"testing"

	"github.com/rashomon-io/rashomon/internal/world/sites"
)

func TestWorkloadsAreWeightedByTheirOwnSites(t *testing.T) {
	at := func(lines ...int) (visits []sites.Visits) {
		for _, line := range lines {
			visits = append(visits, sites.Visits{Site: sites.Site{File: "server.go", Line: line}, Running: 1})
		}
		return visits
	}
	const everywhere, rareFault, shared = 1, 2, 3
	table := newReachTable()
	table.add("register", at(everywhere))
	table.add("register", at(everywhere, rareFault))
	table.add("set", at(everywhere))
	table.add("kv", at(everywhere, shared))
	table.add("queue", at(everywhere, shared, 10, 11))
	table.add("queue", nil) // a trial that left no visits
	if got, want := table.weights(), []option[string]{{"kv", 30}, {"queue", 150}}; !reflect.DeepEqual(got, want) {
		t.Fatalf("got the weights %v, want %v", got, want)
	}

	m, drawn := New(t.Context(), packageConfig()), 0
	for seed := range uint64(300) {
		if m.draw(seed, knowledge{workloads: table.weights()}, m.faults, 0).Workload == "queue" {
			drawn++
		}
	}
	if drawn < 70 || drawn > 140 {
		t.Errorf("%d of 300 seeds have the workload with the most sites; want about a third", drawn)
	}
}
