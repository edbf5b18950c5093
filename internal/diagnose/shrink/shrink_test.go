package shrink

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// recorded is a run of 20 s with 300 operations of 15 clients, and 10 faults: each cuts one
// of five nodes off for a second, or kills two.
func recorded() *history.Run {
	run := &history.Run{Manifest: history.Manifest{Nodes: cluster.Names(5), Concurrency: 15}}
	event := func(at time.Duration, e history.Event) {
		e.Time = at
		run.Events = append(run.Events, e)
	}
	event(0, history.Event{Type: history.PhaseBegins, Phase: history.Quiet})
	event(2*time.Second, history.Event{Type: history.PhaseBegins, Phase: history.Faults})
	for i := range 10 {
		node := fmt.Sprintf("n%d", i%5+1)
		other := fmt.Sprintf("n%d", (i+1)%5+1)
		e := history.Event{Type: history.Inject, Fault: i + 1, Family: "kill", Nodes: []string{node, other}}
		if i%2 == 0 {
			e.Family, e.Mode, e.Nodes, e.Links = "partition", "silent", []string{node}, []string{node + ">" + other, other + ">" + node}
		}
		at := 2*time.Second + time.Duration(i)*1500*time.Millisecond
		event(at, e)
		e.Type = history.Heal
		event(at+time.Second, e)
	}
	event(17*time.Second, history.Event{Type: history.PhaseBegins, Phase: history.Recovery})
	event(19*time.Second, history.Event{Type: history.PhaseBegins, Phase: history.Final})
	event(20*time.Second, history.Event{Type: history.PhaseBegins, Phase: history.Done})
	for i := range 300 {
		at := time.Duration(i) * 65 * time.Millisecond
		run.History.Operations = append(run.History.Operations, history.Operation{
			Process: i % 15, Kind: history.Write, Key: fmt.Sprint("k", i%7), Input: history.Ints(int64(i)), Invoke: at, Complete: at + time.Millisecond, Outcome: history.OK,
		})
	}
	return run
}

// inForce reports whether a fault of that number was in force when the operation with the
// value began, and since when; false also if there is no such operation.
func inForce(run *history.Run, fault int, value int64) (since time.Duration, ok bool) {
	i := slices.IndexFunc(run.History.Operations, func(o history.Operation) bool { return o.Input.At(0) == value })
	if i < 0 {
		return 0, false
	}
	for _, e := range run.Events {
		if e.Fault == fault && e.Time <= run.History.Operations[i].Invoke {
			since, ok = run.History.Operations[i].Invoke-e.Time, e.Type == history.Inject
		}
	}
	return since, ok
}

func trying(violates func(*history.Run) bool) Search {
	return Search{
		Tries: 1, Enough: 1, Seeds: 1, Parallel: 2, Better: func(*history.Run) {},
		Violates: func(_ context.Context, run *history.Run) bool { return violates(run) },
	}
}

// It takes the 4th fault for 100 ms, and two operations, of which the checker has named
// none: all else is left out.
func TestWhatMattersIsLeft(t *testing.T) {
	tries := 0
	s := trying(func(run *history.Run) bool {
		tries++
		since, one := inForce(run, 4, 110)
		_, other := inForce(run, 4, 112)
		return one && other && since >= 100*time.Millisecond
	})
	s.Parallel = 1 // tries are counted
	small := s.Run(t.Context(), recorded(), []anomaly.Violation{{Key: "k0"}})
	if small == nil {
		t.Fatal("nothing violates")
	}
	m := small.Manifest
	if len(small.History.Operations) != 2 || !slices.Equal(faults(small), []int{4}) || len(injection(small, 4).Nodes) > 1 {
		t.Errorf("%d operations, faults %v of %v", len(small.History.Operations), faults(small), injection(small, 4).Nodes)
	}
	if length := m.Quiet + m.Faults + m.Recovery; length > 500*time.Millisecond || len(m.Nodes) > 3 || m.Concurrency > 3 {
		t.Errorf("%v, %d nodes, %d clients", length, len(m.Nodes), m.Concurrency)
	}
	if tries > 300 {
		t.Errorf("%d tries", tries)
	}
	dir := t.TempDir()
	if err := runfiles.WriteRun(dir, small); err != nil {
		t.Fatal(err)
	}
	if again, err := history.ReadRun(dir); err != nil || len(again.History.Operations) != 2 || !again.Manifest.Replayed {
		t.Errorf("read again: %+v, %v", again, err)
	}
}

// A cut becomes a delay, if that does.
func TestAGentlerFaultIsTaken(t *testing.T) {
	s := trying(func(run *history.Run) bool { _, ok := inForce(run, 3, 90); return ok })
	small := s.Run(t.Context(), recorded(), nil)
	if small == nil {
		t.Fatal("nothing violates")
	}
	if fault := injection(small, 3); fault.Family != "latency" || fault.Condition == nil || fault.Mode != "" {
		t.Errorf("%+v", fault)
	}
}

func TestNothingComesBack(t *testing.T) {
	if small := trying(func(*history.Run) bool { return false }).Run(t.Context(), recorded(), nil); small != nil {
		t.Errorf("%+v", small)
	}
}

// A candidate that violates now and then is taken only if none does more often.
func TestRareViolations(t *testing.T) {
	calls := 0
	rarely := func(*history.Run) bool { calls++; return calls%3 == 0 }
	s := trying(func(run *history.Run) bool { _, ok := inForce(run, 3, 90); return ok || rarely(run) })
	s.Tries, s.Enough, s.Parallel = 3, 2, 1
	if small := s.Run(t.Context(), recorded(), nil); small == nil || len(small.History.Operations) != 1 || len(faults(small)) != 1 {
		t.Errorf("%+v", small)
	}
	s.Violates = func(_ context.Context, run *history.Run) bool { return rarely(run) }
	if small := s.Run(t.Context(), recorded(), nil); small == nil {
		t.Error("what comes back in one of three tries was given up")
	}
}

// When the time is up, the best so far is kept.
func TestTheBestSoFarIsKept(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s := trying(func(run *history.Run) bool { _, ok := inForce(run, 3, 90); return ok })
	var best *history.Run
	s.Better = func(run *history.Run) {
		if best = run; len(run.History.Operations) < 100 {
			cancel()
		}
	}
	if small := s.Run(ctx, recorded(), nil); small == nil || small != best {
		t.Errorf("%p is not the best, %p", small, best)
	}
}

// A fault that hit a later leader hits, alone, the one that the cluster has at first; what was
// asked of the one is asked of the other.
func TestAFaultAloneHitsWhoLeadsThen(t *testing.T) {
	run := planned(recorded())
	for i := range run.Events {
		if e := &run.Events[i]; e.Type == history.Inject {
			e.Leader = e.Nodes[0] // n1, n2, …
		}
	}
	third := alone(run, []int{3}, "n1")
	if fault := injection(third, 3); !slices.Equal(faults(third), []int{3}) || !slices.Equal(fault.Nodes, []string{"n1"}) || fault.Links[0] != "n1>n4" {
		t.Errorf("faults %v, of %v, %v", faults(third), fault.Nodes, fault.Links)
	}
	if before, now := run.History.Operations[2], third.History.Operations[2]; before.Node != "n3" || now.Node != "n1" || now.Process%5 != 0 {
		t.Errorf("%+v became %+v", before, now)
	}
	run.Events[slices.IndexFunc(run.Events, func(e history.Event) bool { return e.Fault == 3 })].Leader = "n6" // which had joined
	if fault := injection(alone(run, []int{3}, "n1"), 3); !slices.Equal(fault.Nodes, []string{"n3"}) {
		t.Errorf("the fault is of %v", fault.Nodes)
	}
}

// What depends on how operations interleave may come back under another seed.
func TestOtherSeedsAreTried(t *testing.T) {
	s := trying(func(run *history.Run) bool { _, ok := inForce(run, 3, 90); return ok && run.Manifest.Seed%8 == 5 })
	if small := s.Run(t.Context(), recorded(), nil); small != nil {
		t.Errorf("under seed %d", small.Manifest.Seed)
	}
	s.Seeds = 8
	if small := s.Run(t.Context(), recorded(), nil); small == nil || small.Manifest.Seed != 5 || len(small.History.Operations) != 1 {
		t.Errorf("%+v", small)
	}
}

// The final phase tries an operation again until it succeeds. The witness has the last try.
func TestWitnessOfWhatWasTriedAgain(t *testing.T) {
	run := recorded()
	last := &run.History.Operations[299]
	last.Invoke, last.Outcome = 19500*time.Millisecond, history.Fail
	again := *last
	again.Invoke, again.Outcome = last.Invoke+time.Millisecond, history.OK
	run.History.Operations = append(run.History.Operations, again)
	found := witness(planned(run), anomaly.Violation{Witness: []history.Operation{again}})
	if len(found) != 1 || found[0].Input.At(0) != 299 {
		t.Errorf("%+v", found)
	}
}
