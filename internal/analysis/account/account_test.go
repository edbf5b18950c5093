package account

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Each of three replicas applies a known number of the updates, so the gaps are known too. The live account must find a
// gap whenever the checker's does, or a late update would be taken for lost.
func TestGapsOfKnownReplicas(t *testing.T) {
	upTo := func(n int64) (all []int64) {
		for i := range n {
			all = append(all, i+1)
		}
		return all
	}
	one := func(n int64) []int64 { return []int64{n} }
	for _, c := range []struct {
		update, read history.Kind
		input, state func(n int64) []int64
	}{
		{history.Write, history.Read, one, func(n int64) []int64 { return one(n)[:min(n, 1)] }},
		{history.Add, history.ReadAll, one, upTo},
		{history.Increment, history.Read, func(int64) []int64 { return one(3) }, func(n int64) []int64 { return one(3 * n) }},
		{history.Transfer, history.ReadAll, func(int64) []int64 { return []int64{0, 1, 2} }, func(n int64) []int64 { return []int64{90 - 2*n, 90 + 2*n} }},
	} {
		for seed := range uint64(200) {
			random := rand.New(rand.NewPCG(seed, 0))
			whole, live := New(Rules{Balances: []int64{90, 90}}), NewLive()
			total := 1 + random.Int64N(20)
			for _, n := range upTo(total) {
				o := &history.Operation{Kind: c.update, Input: history.Ints(c.input(n)...), Invoke: time.Duration(n), Complete: time.Duration(n), Outcome: history.OK}
				whole.Add(0, o)
				live.Add(0, o)
			}
			applied, most := map[*Read]int64{}, int64(0)
			for client := range 3 {
				n := min(total, random.Int64N(total+5))
				o := &history.Operation{Kind: c.read, Output: history.Ints(c.state(n)...), Invoke: 100, Complete: 100, Outcome: history.OK}
				applied[whole.Add(client, o)[0]] = n
				most = max(most, n)
				if gap := live.Add(client, o)[0].Lacks(history.Never); (gap.Count > 0) != (n < total) {
					t.Fatalf("%s, seed %d: a live read of %d of %d updates lacks %d", c.update, seed, n, total, gap.Count)
				}
			}
			got := Compare(whole.Objects[0].Reads, 100)
			for _, b := range got.Behind {
				applied[b.Read] += int64(b.Count)
			}
			for _, n := range applied {
				if n != most || int64(got.Lost.Count) != total-most {
					t.Fatalf("%s, seed %d: %d of %d updates survived, but got %+v", c.update, seed, most, total, got)
				}
			}
		}
	}
}

func TestPagesOfALogFormOneRead(t *testing.T) {
	a := New(Rules{})
	for value := range int64(4) {
		a.Add(0, &history.Operation{Kind: history.Append, Input: history.Ints(10 + value), Outcome: history.OK})
	}
	page := func(client int, from int64, entries ...int64) *Read {
		return a.Add(client, &history.Operation{Kind: history.ReadLog, Input: history.Ints(from, 2), Output: history.Ints(entries...), Invoke: 1, Complete: 1, Outcome: history.OK})[0]
	}
	if !page(1, 0, 0, 10, 1, 11).Partial || !page(2, 2, 2, 12).Partial {
		t.Error("a part of the log counts as all of it")
	}
	if gap := page(1, 2, 2, 12).Lacks(history.Never); gap.Count != 1 || gap.Updates[0].Value != 13 {
		t.Errorf("got %+v, want only 13", gap)
	}
}
