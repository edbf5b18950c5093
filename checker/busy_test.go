package checker

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// An object is a correct system. It returns a request, and a function that executes it and fills in the result.
type object func(r *rand.Rand) (request history.Operation, execute func(*history.Operation))

// A busy describes a history of many clients, some of whose operations time out. Half of those take
// effect in time, a tenth much later, and the others never.
type busy struct {
	operations, clients int
	timeouts            float64
	// joined puts each process's operations after those of the previous one, as if their logs were concatenated.
	joined bool
}

func (b busy) run(seed uint64, next object) *history.Run {
	type event struct {
		at time.Duration
		do func()
	}
	r := rand.New(rand.NewPCG(seed, 43))
	delay := func(mean time.Duration) time.Duration { return 1 + time.Duration(r.ExpFloat64()*float64(mean)) }
	all, executes := make([]history.Operation, b.operations), make([]func(*history.Operation), b.operations)
	free, generation := make([]time.Duration, b.clients), make([]int, b.clients)
	var events []event
	for i := range all {
		client := slices.Index(free, slices.Min(free))
		times := history.Operation{Process: client + b.clients*generation[client], Invoke: free[client] + delay(time.Millisecond), Outcome: history.OK}
		effect := times.Invoke + delay(time.Millisecond)
		times.Complete = effect + delay(time.Millisecond)
		free[client] = times.Complete
		if r.Float64() < b.timeouts {
			times.Outcome, generation[client] = history.Info, generation[client]+1
			effect += []time.Duration{0, 0, 0, 0, 0, delay(5 * time.Millisecond), time.Hour, time.Hour, time.Hour, time.Hour}[r.IntN(10)]
		}
		events = append(events, event{times.Invoke, func() {
			all[i], executes[i] = next(r)
			all[i].Process, all[i].Invoke, all[i].Complete, all[i].Outcome = times.Process, times.Invoke, times.Complete, times.Outcome
		}}, event{effect, func() {
			result := all[i]
			executes[i](&result)
			if times.Outcome == history.OK {
				all[i] = result
			}
		}})
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	for _, e := range events {
		e.do()
	}
	if b.joined {
		slices.SortStableFunc(all, func(a, b history.Operation) int { return a.Process - b.Process })
		for i := range all {
			all[i].Invoke, all[i].Complete = time.Duration(2*i), time.Duration(2*i+1)
		}
	}
	slices.SortStableFunc(all, func(a, b history.Operation) int { return history.ByInvocation(&a, &b) })
	return &history.Run{History: history.History{Operations: all}}
}

// counterObject is incremented by amounts from least to most.
func counterObject(least, most int64) object {
	var total int64
	return func(r *rand.Rand) (history.Operation, func(*history.Operation)) {
		if r.IntN(2) == 0 {
			return history.Operation{Kind: history.Read}, func(o *history.Operation) { o.Output = history.Ints(total) }
		}
		amount := least + r.Int64N(most-least+1)
		return history.Operation{Kind: history.Increment, Input: history.Ints(amount)}, func(*history.Operation) { total += amount }
	}
}

// bankObject has eight accounts, and refuses transfers that they do not cover.
func bankObject(balance int64) object {
	balances := slices.Repeat([]int64{balance}, 8)
	return func(r *rand.Rand) (history.Operation, func(*history.Operation)) {
		if r.IntN(2) == 0 {
			return history.Operation{Kind: history.ReadAll}, func(o *history.Operation) { o.Output = history.Ints(slices.Clone(balances)...) }
		}
		from, amount := r.Int64N(8), 1+r.Int64N(5)
		to := (from + 1 + r.Int64N(7)) % 8
		return history.Operation{Kind: history.Transfer, Input: history.Ints(from, to, amount)}, func(o *history.Operation) {
			if balances[from] < amount {
				o.Outcome, o.Error = history.Fail, "insufficient funds"
				return
			}
			balances[from], balances[to] = balances[from]-amount, balances[to]+amount
		}
	}
}

// registerObject are written and swapped with some distinct values, or only written with unique ones if that is 0.
func registerObject(keys int, distinct int64) object {
	held, written := map[string]history.Value{}, int64(0)
	return func(r *rand.Rand) (history.Operation, func(*history.Operation)) {
		key := fmt.Sprint("k", r.IntN(keys))
		if r.IntN(2) == 0 {
			return history.Operation{Kind: history.Read, Key: key}, func(o *history.Operation) { o.Output = held[key] }
		}
		written++
		if distinct > 0 {
			written = r.Int64N(distinct)
		}
		value := history.Ints(written)
		if distinct == 0 || r.IntN(2) == 0 {
			return history.Operation{Kind: history.Write, Key: key, Input: value}, func(*history.Operation) { held[key] = value }
		}
		expected := r.Int64N(distinct)
		return history.Operation{Kind: history.CompareAndSet, Key: key, Input: history.Ints(expected, written)}, func(o *history.Operation) {
			if held[key].Equal(history.Ints(expected)) {
				held[key] = value
			} else {
				o.Outcome, o.Error = history.Fail, "mismatch"
			}
		}
	}
}

// storeObject have up to four reads and blind writes of registers, with random values below a bound.
func storeObject(keys int, values int64) object {
	held := map[int]string{}
	return func(r *rand.Rand) (history.Operation, func(*history.Operation)) {
		used, written := make([]int, 1+r.IntN(4)), map[int]string{}
		for i := range used {
			used[i] = r.IntN(keys)
			if r.IntN(2) == 0 {
				written[i] = fmt.Sprint(r.Int64N(values))
			}
		}
		steps := func(store map[int]string) history.Value {
			var all []string
			for i, key := range used {
				if value, writes := written[i]; !writes {
					all = append(all, fmt.Sprintf(`["r",%d,%s]`, key, cmp.Or(store[key], "null")))
				} else {
					all = append(all, fmt.Sprintf(`["w",%d,%s]`, key, value))
					if store != nil {
						store[key] = value
					}
				}
			}
			return history.JSON(json.RawMessage("[" + strings.Join(all, ",") + "]"))
		}
		return history.Operation{Kind: history.Transact, Input: steps(nil)}, func(o *history.Operation) { o.Output = steps(held) }
	}
}
