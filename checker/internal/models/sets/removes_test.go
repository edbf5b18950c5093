package sets

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

var testBudget = court.Budget{Time: time.Minute, MemoryBytes: 1 << 28}

// atomicHistory returns a linearizable history in which about width operations overlap.
func atomicHistory(random *rand.Rand, length, width int, element func(i int) int64) *history.Run {
	run := &history.Run{Manifest: history.Manifest{Deletes: 25}}
	var state []int64
	for i := range length {
		o := history.Operation{
			Process: i, Kind: []history.Kind{history.Add, history.Remove, history.ReadAll}[random.IntN(3)], Outcome: history.OK,
			Invoke: time.Duration(width + i - random.IntN(width)), Complete: time.Duration(width + i + random.IntN(width)),
		}
		if o.Kind == history.ReadAll {
			o.Output = history.Ints(slices.Clone(state)...)
		} else {
			o.Input = history.Ints(element(i))
			if random.IntN(6) == 0 {
				o.Outcome = history.Info
			}
			if o.Outcome == history.OK || random.IntN(2) == 0 {
				state = with(state, o.Input.At(0), o.Kind == history.Add)
			}
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}

func with(set []int64, element int64, present bool) []int64 {
	set = xslices.Filter(set, func(other int64) bool { return other != element })
	if present {
		return append(set, element)
	}
	return set
}

func TestRemovesAgreeWithPorcupine(t *testing.T) {
	invalid := 0
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 0))
		run := atomicHistory(random, 4+random.IntN(12), 1+random.IntN(5), func(int) int64 { return random.Int64N(3) })
		operations := model.Pointers(run.History.Operations)
		for _, read := range xslices.Filter(operations, isRead) {
			if random.IntN(3) == 0 {
				read.Output = history.Ints(with(read.Output.Ints(), random.Int64N(3), random.IntN(2) == 0)...)
			}
		}
		whole := candidate{told: operations, elements: []int64{0, 1, 2}, disorder: true}.witnessed("")
		valid, err := whole.Explained(t.Context(), court.NewMemory(testBudget.MemoryBytes))
		answer, _ := Decide(t.Context(), run, testBudget)
		if err != nil || answer.KeysUnknown > 0 || valid != (answer.KeysInvalid == 0) {
			t.Fatalf("seed %d: Porcupine says %v, %v; got %+v", seed, valid, err, answer)
		}
		if addWins, _ := CheckAddWins(t.Context(), run, testBudget); valid && addWins.KeysInvalid > 0 {
			t.Fatalf("seed %d: a linearizable set breaks add wins: %s", seed, addWins.Violations[0].Sentence)
		}
		invalid += answer.KeysInvalid
	}
	if invalid < 300 {
		t.Errorf("only %d histories were invalid", invalid)
	}
}

func TestManyConcurrentRemovesAreDecided(t *testing.T) {
	testtier.Full(t, "checks long histories")
	random := rand.New(rand.NewPCG(1, 0))
	run := atomicHistory(random, 1500, 60, func(i int) int64 { return int64(i/3) + random.Int64N(50) })
	if answer, _ := Decide(t.Context(), run, testBudget); answer.KeysInvalid+answer.KeysUnknown > 0 {
		t.Errorf("got %+v", answer)
	}
}
