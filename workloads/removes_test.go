package workloads_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/workloads"
)

// A setUpdate is an add or a remove, with the last step of each node that its own node had heard of.
type setUpdate struct {
	adds         bool
	node, number int
	seen         [2]int
}

func (u setUpdate) saw(other setUpdate) bool { return other.number <= u.seen[other.node] }

// A setRule reports whether a remove cancels an add of the same element.
type setRule func(remove, add setUpdate) bool

// replicatedSet runs the workload on two replicas, which are partitioned for the middle third of the time.
func replicatedSet(seed uint64, claim history.Claim, cancels setRule) *history.Run {
	const steps, tick = 600, time.Millisecond
	nodes := []string{"n1", "n2"}
	workers := make([]harness.Worker, len(nodes))
	for i := range workers {
		workers[i] = harness.Worker{Index: i, Of: len(nodes), Rand: rand.New(rand.NewPCG(seed, uint64(i))), CanDelete: true, Claim: &claim}
	}
	run := &history.Run{Manifest: history.Manifest{Claim: claim}, Events: []history.Event{
		{Type: history.Inject, Time: steps / 3 * tick, Fault: 1, Family: "partition", Links: []string{"n1>n2", "n2>n1"}},
		{Type: history.Heal, Time: 2 * steps / 3 * tick, Fault: 1, Family: "partition"},
		{Type: history.PhaseBegins, Time: steps * tick, Phase: history.Final},
	}}
	generators, updates := workloads.Set{}.Generators(workers), map[int64][]setUpdate{}
	var previous [2]*history.Operation
	for step := range steps + len(nodes) {
		now := setUpdate{node: step % 2, number: step, seen: [2]int{step, step}}
		if steps/3 <= step && step < 2*steps/3 {
			now.seen[1-now.node] = steps/3 - 1
		}
		o := history.Operation{Kind: history.ReadAll}
		if step < steps {
			o, _ = generators[now.node].Next(&harness.Turn{Previous: previous[now.node]})
		}
		o.Process, o.Node, o.Outcome = now.node, nodes[now.node], history.OK
		o.Invoke = time.Duration(step)*tick + 1
		o.Complete = o.Invoke + tick/2
		if o.Kind == history.ReadAll {
			o.Output = readReplica(updates, now, cancels)
		} else {
			now.adds = o.Kind == history.Add
			updates[o.Input.At(0)] = append(updates[o.Input.At(0)], now)
		}
		previous[now.node] = &o
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}

func readReplica(updates map[int64][]setUpdate, now setUpdate, cancels setRule) history.Value {
	absent := func(element int64) bool {
		return !slices.ContainsFunc(updates[element], func(add setUpdate) bool {
			removes := func(u setUpdate) bool { return !u.adds && now.saw(u) && cancels(u, add) }
			return add.adds && now.saw(add) && !slices.ContainsFunc(updates[element], removes)
		})
	}
	return history.Ints(slices.DeleteFunc(slices.Sorted(maps.Keys(updates)), absent)...)
}

func TestAnObservedRemoveSetLosesNothing(t *testing.T) {
	claim := history.Claim{Guarantees: []string{history.AddWins, history.Converges}, Forbid: []string{"lost commit", "value resurrected"}}
	for seed := range uint64(5) {
		result := workloads.Set{}.Check(t.Context(), replicatedSet(seed, claim, setUpdate.saw), checker.Options{})
		if result.AsClaimed != checker.AsClaimed || result.LostCommits.Certain > 0 || len(result.NotTested) > 0 {
			t.Errorf("seed %d: %s %v, %d lost, %+v, %v", seed, result.AsClaimed, result.Unexpected(claim), result.LostCommits.Certain, result.Guarantees, result.NotTested)
		}
	}
}

func TestOtherSetsBreakAddWins(t *testing.T) {
	for name, rule := range map[string]setRule{
		"two phases":    func(_, _ setUpdate) bool { return true },
		"idle removes":  func(_, _ setUpdate) bool { return false },
		"local removes": func(remove, add setUpdate) bool { return remove.saw(add) && remove.node == add.node },
		"remove wins":   func(remove, add setUpdate) bool { return !add.saw(remove) },
		"timestamps":    func(remove, add setUpdate) bool { return remove.number > add.number },
	} {
		run := replicatedSet(1, history.Claim{Guarantees: []string{history.AddWins}}, rule)
		result := workloads.Set{}.Check(t.Context(), run, checker.Options{})
		if result.AsClaimed != checker.NotAsClaimed || result.Guarantees[0].Verdict != guarantees.Broken {
			t.Fatalf("%s: %s, %+v", name, result.AsClaimed, result.Guarantees)
		}
		t.Log(result.Guarantees[0].Violation.Sentence)
	}
}

func TestNamesOfWrongSetReads(t *testing.T) {
	for _, c := range []struct {
		read  []int64
		claim history.Claim
		want  anomaly.Name // that fails the run
	}{
		{[]int64{2}, history.Claim{Forbid: []string{"duplicate elements"}}, ""},
		{[]int64{2, 2}, history.Claim{}, anomaly.DuplicateElements},
		{[]int64{2, 2}, history.Claim{Allow: []string{"duplicate elements"}}, ""},
		{[]int64{2, 2}, history.Claim{Forbid: []string{"duplicate elements"}}, anomaly.DuplicateElements},
		{[]int64{1, 2}, history.Claim{Allow: []string{"stale read"}}, anomaly.Resurrected},
		{[]int64{1, 2}, history.Claim{Allow: []string{"lost commit"}}, ""},
	} {
		run := &history.Run{Manifest: history.Manifest{Claim: c.claim}}
		for i, o := range []history.Operation{
			{Kind: history.Add, Input: history.Ints(1)}, {Kind: history.Add, Input: history.Ints(2)},
			{Kind: history.Remove, Input: history.Ints(1)}, {Kind: history.ReadAll, Output: history.Ints(c.read...)},
		} {
			o.Invoke, o.Complete, o.Outcome = time.Duration(2*i), time.Duration(2*i+1), history.OK
			run.History.Operations = append(run.History.Operations, o)
		}
		result := workloads.Set{}.Check(t.Context(), run, checker.Options{})
		if got := result.Unexpected(c.claim); (result.AsClaimed == checker.AsClaimed) != (c.want == "") || c.want != "" && !slices.Contains(got, string(c.want)) {
			t.Errorf("%v under %+v: %s %v", c.read, c.claim, result.AsClaimed, got)
		}
	}
}
