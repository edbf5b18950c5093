package checker_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// digestModel is a value that depends on the order of all updates. Outputs are [position] or [position, value].
var digestModel = porcupine.Model{
	Init: func() any { return int64(0) },
	Step: func(state, input, output any) (bool, any) {
		call, answer := input.(checker.Call), output.(checker.Answer)
		if call.Kind == history.Write {
			return true, (state.(int64)*31 + call.Input.At(0)) % 1_000_003
		}
		return answer.Outcome == history.Info || answer.Output.At(1) == state, state
	},
}

func firstOutput(_ checker.Call, answer checker.Answer) (int64, bool) {
	return answer.Output.At(0), true
}

// digestHistory overlaps each operation with about the given number of others. One in unknown has no outcome, and one
// in wrong reports another position.
func digestHistory(seed uint64, count, overlap, unknown, wrong int) *history.Run {
	random, run := rand.New(rand.NewPCG(seed, 4)), &history.Run{}
	var state any = int64(0)
	position := int64(0)
	for i := range count {
		at := time.Duration(10 * (i + overlap))
		o := history.Operation{Process: i, Kind: history.Read, Outcome: history.OK}
		o.Invoke, o.Complete = at-time.Duration(random.IntN(10*overlap)), at+time.Duration(random.IntN(10*overlap))
		if random.IntN(2) == 0 {
			o.Kind, o.Input = history.Write, history.Ints(int64(i+1))
			_, state = digestModel.Step(state, checker.Call{Kind: o.Kind, Input: o.Input}, checker.Answer{})
			position++
		}
		reported := position
		if wrong > 0 && random.IntN(wrong) == 0 {
			reported += random.Int64N(5) - 2
		}
		o.Output = history.Ints(reported, state.(int64))
		if random.IntN(unknown) == 0 {
			o.Outcome, o.Output = history.Info, history.Value{}
		}
		run.History.Operations = append(run.History.Operations, o)
	}
	return run
}

func TestInOrderAgreesWithPorcupine(t *testing.T) {
	type positioned struct{ position, digest int64 }
	reference := porcupine.Model{
		Init: func() any { return positioned{position: -5} },
		Step: func(state, input, output any) (bool, any) {
			before, answer := state.(positioned), output.(checker.Answer)
			legal, digest := digestModel.Step(before.digest, input, output)
			if answer.Outcome == history.Info {
				return true, positioned{before.position, digest.(int64)}
			}
			return legal && answer.Output.At(0) >= before.position, positioned{answer.Output.At(0), digest.(int64)}
		},
	}
	invalid, histories := 0, script.Histories(t)
	for seed := range uint64(histories) {
		run, want := digestHistory(seed, 8, 2, 5, 6), checker.Valid
		if !porcupine.CheckOperations(checker.ForPorcupine(reference, run.History.Operations)) {
			want, invalid = checker.Invalid, invalid+1
		}
		if got := checker.Check(t.Context(), run, checker.ModelOf("digest", digestModel).InOrder(firstOutput), checker.Options{}); got.Verdict != want {
			t.Fatalf("seed %d: %s, want %s: %s %+v", seed, got.Verdict, want, got.Reason, run.History.Operations)
		}
	}
	if invalid < histories/20 || invalid > histories/2 {
		t.Errorf("%d of %d histories are invalid", invalid, histories)
	}
}

// A search would have to try the orders of some twenty concurrent updates.
func ExampleModel_InOrder() {
	model := checker.ModelOf("digest", digestModel).InOrder(func(_ checker.Call, answer checker.Answer) (int64, bool) {
		return answer.Output.At(0), true
	})
	result := checker.Check(context.Background(), digestHistory(1, 5000, 40, 500, 0), model, checker.Options{})
	fmt.Println(result.Verdict)
	// Output: valid
}

func BenchmarkInOrder(b *testing.B) {
	for _, count := range []int{100_000, 1_000_000} {
		b.Run(fmt.Sprint("operations=", count), func(b *testing.B) {
			run := digestHistory(1, count, 40, 500, 0)
			for b.Loop() {
				if result := checker.Check(b.Context(), run, checker.ModelOf("digest", digestModel).InOrder(firstOutput), checker.Options{}); result.Verdict != checker.Valid {
					b.Fatal(result.Verdict, result.Reason)
				}
			}
		})
	}
}
