package checker

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/simulate"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/witnesstest"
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

func TestWitnessesAreRecordedOperationsAndEnough(t *testing.T) {
	testtier.Full(t, "checks many histories")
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
				result := checkWithWitnesses(t, &history.Run{History: history.History{Operations: operations}}, test.model)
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

// checkWithWitnesses checks a run, and fails the test unless each witness shows its violation when it is checked alone.
func checkWithWitnesses(t *testing.T, run *history.Run, model Model) Result {
	t.Helper()
	result := Check(t.Context(), run, model, Options{})
	witnesstest.Require(t, run, witnesstest.All(result.Violations, result.Guarantees), func(part *history.Run) []anomaly.Violation {
		again := Check(t.Context(), part, model, Options{})
		return witnesstest.All(again.Violations, again.Guarantees)
	})
	return result
}

func TestWitnessHasWhatItRestsOn(t *testing.T) {
	const lost = "p3 n2 write x 2 [13,14] ok; final at 90; p9 n1 read x -> 1 [91,92] ok;"
	for name, c := range map[string]struct {
		model              Model
		guarantee, history string
		want               []string
		says               string
	}{
		"the read that ended an unknown write": {
			Register, history.LastWriterWins, lost + "p1 n1 write x 1 [1,2] info; p2 n1 read x -> 1 [3,4] ok; p2 n1 read x -> 1 [5,6] ok",
			[]string{"write 1", "read -> 1", "write 2", "read -> 1"}, "p2 saw x = 1 via n1 at 4.000 s",
		},
		"the failed swap that ended it": {
			Register, history.LastWriterWins, lost + "p1 n1 write x 1 [1,2] info; p2 n1 cas x 7 8 -> 1 [3,4] fail",
			[]string{"write 1", "cas 7 8 -> 1", "write 2", "read -> 1"}, `it would take "last writer wins within 9s" to allow this`,
		},
		"no read after an acknowledged write": {
			Register, history.LastWriterWins, lost + "p1 n1 write x 1 [1,2] ok; p2 n1 read x -> 1 [3,4] ok",
			[]string{"write 1", "write 2", "read -> 1"}, "11.000 s before it began",
		},
		"the increments that a read lacks": {
			Counter, "stale by at most 1s", "p1 n1 increment c 1 [1,2] ok; p1 n1 increment c 1 [3,4] ok; p2 n2 read c -> 1 [8,9] ok; p1 n1 increment c 1 [10,11] ok",
			[]string{"increment 1", "increment 1", "read -> 1"}, "lacks 1",
		},
		"one increment, if all are lost": {
			Counter, history.LastWriterWins, "p1 n1 increment c 1 [1,2] ok; p1 n1 increment c 1 [3,4] ok; final at 90; p2 n2 read c -> 0 [91,92] ok",
			[]string{"increment 1", "read -> 0"}, "vanished",
		},
		"the increments of a process": {
			Counter, history.ReadYourWrites, "p1 n1 increment c 1 [1,2] ok; p1 n1 increment c 1 [3,4] ok; p1 n2 read c -> 1 [5,6] ok",
			[]string{"increment 1", "increment 1", "read -> 1"}, "the 2 that it had added itself",
		},
		"the page that lacks an entry": {
			Log, history.LastWriterWins, `p1 n1 append l 10 -> 0 [1,2] ok; p1 n1 append l 11 -> 1 [3,4] ok; p1 n1 append l 12 -> 2 [5,6] ok; final at 90
				p2 n2 read-log l 0 1 -> 0 10 [91,92] ok; p2 n2 read-log l 1 1 -> 2 12 [93,94] ok; p2 n2 read-log l 3 1 [95,96] ok`,
			[]string{"append 11 -> 1", "read-log 1 1"}, "without 11 via n2 at 94.000 s",
		},
		"both effects of a job": {
			Set, "exactly once", "p1 n1 add s 1 [1,2] ok; p1 n1 add s 2 [3,4] ok; final at 90; p2 n1 read-all s -> 1 2 1 [91,92] ok",
			[]string{"add 1", "read-all -> 1 1"}, "done twice",
		},
		"a late release": {
			Lock, "lock lease of 5s", "p1 n1 acquire l [1,2] ok; p2 n2 acquire l [10,11] ok; p1 n1 release l [11.5,12] ok; p3 n3 acquire l [12.5,13] ok; p2 n2 release l [14,15] ok",
			[]string{"acquire", "release", "acquire", "release"}, "p1 released lock l via n1 at 12.000 s, after its own lease had ended",
		},
		"no late release before the first holder": {
			Lock, "lock lease of 5s", "p1 n1 acquire l [1,2] ok; p1 n1 release l [8,9] ok; p2 n2 acquire l [10,11] ok; p3 n3 acquire l [12.5,13] ok; p2 n2 release l [14,15] ok",
			[]string{"acquire", "acquire", "release"}, "until at least 14.000 s.",
		},
	} {
		t.Run(name, func(t *testing.T) {
			result := checkScript(t, c.model, c.history, guaranteeing(c.guarantee))
			all := witnesstest.All(result.Violations, result.Guarantees)
			if len(all) == 0 {
				t.Fatal("no violation")
			}
			v := all[len(all)-1]
			if got := xslices.Map(v.Witness, script.Brief); !slices.Equal(got, c.want) || !strings.Contains(v.Sentence, c.says) {
				t.Errorf("got %q: %s\nwant %q: %s", got, v.Sentence, c.want, c.says)
			}
		})
	}
}
