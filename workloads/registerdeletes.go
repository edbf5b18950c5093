package workloads

import (
	"fmt"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

// deletesApart reports whether the workload tests the client's deletes on keys of their own, because nobody has chosen a share
// of deletes. On the other keys, a delete could hide a lost write, and would make the check a search.
func (r Register) deletesApart(worker harness.Worker) bool {
	ownMix := r.ReadPercent != 0 || r.CompareAndSetPercent > 0 || r.DeletePercent != 0
	return worker.CanDelete && worker.Deletes == 0 && !ownMix
}

// deletedKey returns the one such key of a generation.
func deletedKey(generation int) string { return fmt.Sprintf("d%d", generation) }

// deleteRounds gives the operations on each of those keys to the worker that first reaches its generation.
type deleteRounds struct{ begun atomic.Int64 }

// take reports whether the caller is that worker.
func (d *deleteRounds) take(generation int) bool {
	begun := d.begun.Load()
	return begun <= int64(generation) && d.begun.CompareAndSwap(begun, int64(generation)+1)
}

// deleteRound deletes a value that has just been written, and then one that every node has had a generation to store.
func deleteRound(generation int, fresh func() int64) []history.Operation {
	key := deletedKey(generation)
	round := []history.Operation{
		{Kind: history.Write, Key: key, Input: history.Ints(fresh())},
		{Kind: history.Delete, Key: key},
		{Kind: history.Read, Key: key},
		{Kind: history.Write, Key: key, Input: history.Ints(fresh())},
	}
	if generation == 0 {
		return round
	}
	old := deletedKey(generation - 1)
	return append(round, history.Operation{Kind: history.Delete, Key: old}, history.Operation{Kind: history.Read, Key: old})
}

// before returns a generator that issues the worker's rounds, and otherwise the operations of usual.
func (d *deleteRounds) before(usual harness.Generator, generation func(*harness.Turn) int, fresh func() int64) harness.Generator {
	var due []history.Operation
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		if now := generation(turn); len(due) == 0 && d.take(now) {
			due = deleteRound(now, fresh)
		}
		if len(due) == 0 {
			return usual.Next(turn)
		}
		next := due[0]
		due = due[1:]
		return next, true
	})
}
