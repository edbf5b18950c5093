package shrink

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// varied returns the nth variant of a candidate. Variant 0 has the best candidate's seed. Odd
// variants have that seed and slightly different times, and even ones have further seeds.
func (s *search) varied(candidate *history.Run, n int) *history.Run {
	variant := *candidate
	if s.best != nil {
		variant.Manifest.Seed = s.best.Manifest.Seed
	}
	if n%2 == 1 {
		return shifted(&variant, rand.New(rand.NewPCG(uint64(n), 0)))
	}
	variant.Manifest.Seed += uint64(n / 2)
	return &variant
}

// shiftScales are the distances by which a variant may move faults: about a network hop, a round of
// replication and a heartbeat.
var shiftScales = []time.Duration{200 * time.Microsecond, 5 * time.Millisecond, 50 * time.Millisecond}

// shifted moves the start and end of each fault at random, and delays the operations before the final
// phase by less than a network hop. The phases and the order of events stay the same.
func shifted(run *history.Run, random *rand.Rand) *history.Run {
	changed := withOperations(run, slices.Clone(run.History.Operations))
	delay, final := random.N(shiftScales[0]), run.PhaseBegins(history.Final)
	for i := range changed.History.Operations {
		if o := &changed.History.Operations[i]; o.Invoke < final {
			o.Invoke = min(o.Invoke+delay, final-1)
			o.Complete = o.Invoke
		}
	}
	events := slices.Clone(run.Events)
	scale := shiftScales[random.IntN(len(shiftScales))]
	for i := 1; i+1 < len(events); i++ {
		if e := &events[i]; e.Fault > 0 {
			e.Time = min(max(e.Time-scale+random.N(2*scale), events[i-1].Time), events[i+1].Time)
		}
	}
	changed.Events = events
	return changed
}

// An extent has the measures of a candidate that edits reduce. Variants have the same extent.
type extent struct {
	faults, victims, operations, clients, nodes, age int
	length                                           time.Duration
}

func extentOf(run *history.Run) extent {
	m := run.Manifest
	e := extent{operations: len(run.History.Operations), clients: m.Concurrency, nodes: len(m.Nodes), age: m.Age, length: m.Quiet + m.Faults + m.Recovery}
	for _, event := range run.Events {
		if event.Type == history.Inject {
			e.faults++
			e.victims += len(event.Nodes) + len(event.Links)
		}
	}
	return e
}

// minimal reports whether the candidate is as small as a typical witness: a write, a fault and a read.
func (e extent) minimal() bool { return e.faults <= 1 && e.operations <= 2 }
