package sentence

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// The faults that are not over at the time, and the last one that is, must remain.
func TestOnlyOldFaultsAreLeftOut(t *testing.T) {
	shortened := 0
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 1))
		var events []history.Event
		var open []int
		for at := range time.Duration(40) {
			e := history.Event{Type: history.Inject, Fault: len(events) + 1, Family: "kill", Nodes: []string{"n1"}, Time: at}
			if len(open) > 0 && r.IntN(3) > 0 {
				e.Type, e.Fault, open = history.Heal, open[0], open[1:]
			} else {
				open = append(open, e.Fault)
			}
			events = append(events, e)
		}
		before := time.Duration(r.IntN(50))
		needed := func(events []history.Event) []incident.Incident {
			all := FaultsUntil(events, history.Never)
			return all[:min(len(all), 1+xslices.Count(all, func(f incident.Incident) bool { return f.End >= before }))]
		}
		kept := withoutOldFaults(events, before)
		if !reflect.DeepEqual(needed(kept), needed(events)) {
			t.Fatalf("seed %d: before %d, only the last %d events were kept", seed, before, len(kept))
		}
		shortened += len(events) - len(kept)
	}
	if shortened == 0 {
		t.Error("no event was ever left out")
	}
}
