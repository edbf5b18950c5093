package checker

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/script"
	"github.com/rashomon-io/rashomon/checker/internal/simulate"
	"github.com/rashomon-io/rashomon/harness/history"
)

// scattered returns n overlapping operations, each of its own process, that fill describes.
func scattered(r *rand.Rand, n int, fill func(o *history.Operation)) []history.Operation {
	operations := make([]history.Operation, n)
	for i := range operations {
		o := &operations[i]
		o.Process, o.Invoke, o.Complete, o.Outcome = i, time.Duration(2*i), time.Duration(2*i+1+r.IntN(5)), history.OK
		fill(o)
		if r.IntN(8) == 0 {
			o.Outcome, o.Output = history.Info, history.Value{}
		}
	}
	return operations
}

// staleTransactions returns transactions whose reads may miss the latest write.
func staleTransactions(r *rand.Rand, write string) []history.Operation {
	written, next := map[int][]int{}, 0
	return scattered(r, 8, func(o *history.Operation) {
		var input, output [][]any
		for range 1 + r.IntN(4) {
			key := r.IntN(3)
			if r.IntN(2) == 0 {
				next++
				written[key] = append(written[key], next)
				input, output = append(input, []any{write, key, next}), append(output, []any{write, key, next})
				continue
			}
			var saw any
			if seen := written[key][:max(0, len(written[key])-r.IntN(2))]; len(seen) > 0 && write == "w" {
				saw = seen[len(seen)-1]
			} else if len(seen) > 0 {
				saw = seen
			}
			input, output = append(input, []any{"r", key, nil}), append(output, []any{"r", key, saw})
		}
		o.Kind, o.Input, o.Output = history.Transact, history.JSON(input), history.JSON(output)
	})
}

// tree decodes a value. An absent one is an empty list.
func tree(v history.Value) (decoded any) {
	if text, _ := json.Marshal(v); v.IsNone() || json.Unmarshal(text, &decoded) != nil {
		return []any{}
	}
	return decoded
}

// abridges reports whether shown is whole without exactly the items that the omissions mark.
func abridges(shown, whole any, path []int, omissions []anomaly.Omission) bool {
	part, isList := shown.([]any)
	all, wasList := whole.([]any)
	if !isList || !wasList {
		return reflect.DeepEqual(shown, whole)
	}
	next := 0
	for i := range len(part) + 1 {
		here := append(slices.Clone(path), i)
		for _, gap := range omissions {
			if slices.Equal(gap.At, here) {
				next += gap.Count
			}
		}
		if i < len(part) && (next >= len(all) || !abridges(part[i], all[next], here, omissions)) {
			return false
		}
		next++
	}
	return next == len(all)+1
}

// isRecorded reports whether an operation of a witness is one of the history, apart from its omissions.
func isRecorded(v anomaly.Violation, index int, operations []history.Operation) bool {
	in := func(value string) []anomaly.Omission {
		return slices.DeleteFunc(slices.Clone(v.Omissions), func(gap anomaly.Omission) bool { return gap.Operation != index || gap.In != value })
	}
	shown := v.Witness[index]
	return slices.ContainsFunc(operations, func(o history.Operation) bool {
		same := abridges(tree(shown.Input), tree(o.Input), nil, in("input")) && abridges(tree(shown.Output), tree(o.Output), nil, in("output"))
		o.Input, o.Output = shown.Input, shown.Output
		return same && reflect.DeepEqual(o, shown)
	})
}

func TestWitnessesAreRecordedOperations(t *testing.T) {
	bank := BankRules{Accounts: 3, Balances: []int64{9, 4, 0}}
	increments := func(r *rand.Rand) []history.Operation { return drawCounter(r, []int64{1, 2}) }
	for i, test := range []struct {
		model Model
		draw  func(*rand.Rand) []history.Operation
	}{
		{Register, simulate.Universes[0].Draw}, {Register, simulate.Universes[2].Draw}, {VersionedRegister, drawVersions},
		{Set, drawSet}, {EventualSet, drawSet}, {Log, drawLog}, {Counter, increments}, {EventualCounter, increments},
		{Queue, drawOrderedQueue}, {TotalQueue, drawOrderedQueue}, {AtLeastOnceQueue, drawOrderedQueue}, {Lock, simulate.Lock},
		{BankOf(bank), func(r *rand.Rand) []history.Operation { return drawBank(r, bank) }},
		{Transactions, func(r *rand.Rand) []history.Operation { return staleTransactions(r, "append") }},
		{Transactions, func(r *rand.Rand) []history.Operation { return staleTransactions(r, "w") }},
		{Mutex, func(r *rand.Rand) []history.Operation {
			return scattered(r, 6, func(o *history.Operation) { o.Kind = []history.Kind{history.Acquire, history.Release}[r.IntN(2)] })
		}},
		{IDs, func(r *rand.Rand) []history.Operation {
			return scattered(r, 6, func(o *history.Operation) { o.Kind, o.Output = history.Generate, history.Ints(r.Int64N(9)) })
		}},
		{AtomicCommit, func(r *rand.Rand) []history.Operation {
			return scattered(r, 4, func(o *history.Operation) {
				o.Kind, o.Node, o.Output = history.Decisions, fmt.Sprint("n", 1+r.IntN(3)), history.Ints(1, r.Int64N(3)-1, 5, 2, r.Int64N(3)-1, 5)
			})
		}},
		{Kafka, func(r *rand.Rand) []history.Operation {
			return scattered(r, 6, func(o *history.Operation) {
				messages := [][]any{{"a", r.IntN(4), r.IntN(6)}, {"b", o.Process, o.Process}}
				o.Kind, o.Output = history.Poll, history.JSON([]any{messages})
				if r.IntN(2) == 0 {
					o.Kind, o.Input, o.Output = history.Send, history.JSON(messages), history.JSON(messages)
				}
			})
		}},
	} {
		t.Run(fmt.Sprint(i, test.model), func(t *testing.T) {
			checked := 0
			for seed := range uint64(150) {
				operations := test.draw(rand.New(rand.NewPCG(seed, 21)))
				result := Check(t.Context(), &history.Run{History: history.History{Operations: operations}}, test.model, Options{})
				for _, v := range result.Violations {
					for index := range v.Witness {
						checked++
						if !isRecorded(v, index, operations) {
							t.Fatalf("seed %d: operation %d of the witness, with omissions %v, was not recorded:\n%s\nof\n%s", seed, index, v.Omissions, script.List(v.Witness), script.List(operations))
						}
					}
				}
			}
			if checked == 0 {
				t.Error("no history had a witness")
			}
		})
	}
}
