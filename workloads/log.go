package workloads

import (
	"cmp"
	"context"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A LogClient serves one log, which only grows.
type LogClient interface {
	// Append returns the offset that the value got.
	Append(ctx context.Context, value int64) (offset int64, err error)
	// Entries returns the first so many entries from an offset on, in their order. Fewer say
	// that the log ended there.
	Entries(ctx context.Context, from int64, most int) ([]Entry, error)
	Close() error
}

// An Entry is a value where it stands in a log.
type Entry struct{ Offset, Value int64 }

// Log appends values, each once, and follows the log: each worker reads on from the last
// entry that it has seen, and now and then again from an earlier one. In the end, the whole
// log is read through several nodes.
type Log struct {
	// ReadPercent is of all operations; default 40.
	ReadPercent int
}

const (
	mostEntries  = 100 // of one read
	againPercent = 10  // of the reads, those from an earlier entry
)

// Name implements harness.Workload.
func (Log) Name() string { return checker.Log.String() }

// Generators implements harness.Workload.
func (l Log) Generators(workers []harness.Worker) []harness.Generator {
	return harness.PerWorker(l.generator)(workers)
}

func (l Log) generator(worker harness.Worker) harness.Generator {
	next, last := int64(worker.Index), int64(0) // unique: a worker appends its own residue class
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		last = max(last, lastRead(turn.Previous, 0))
		switch {
		case worker.Rand.IntN(100) >= cmp.Or(l.ReadPercent, 40):
			next += int64(worker.Of)
			return history.Operation{Kind: history.Append, Input: history.Ints(next)}, true
		case worker.Rand.IntN(100) < againPercent:
			return readLog(worker.Rand.Int64N(last + 1)), true
		}
		return readLog(last), true
	})
}

func readLog(from int64) history.Operation {
	return history.Operation{Kind: history.ReadLog, Input: history.Ints(from, mostEntries)}
}

// lastRead is the offset of the last entry that a read returned, else what it was before.
func lastRead(o *history.Operation, before int64) int64 {
	if o == nil || o.Kind != history.ReadLog || o.Outcome != history.OK || o.Output.Len() < 2 {
		return before
	}
	return o.Output.At(o.Output.Len() - 2)
}

// Final implements harness.Workload: the whole log, read through several nodes.
func (Log) Final(worker harness.Worker) harness.Generator {
	from, begun := int64(0), false
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		if begun {
			from = lastRead(turn.Previous, from)
		}
		ended := begun && turn.Previous.Outcome == history.OK && turn.Previous.Output.Len() < 2*mostEntries
		begun = true
		return readLog(from), readsFinally(worker, 0) && !ended
	})
}

// Samples implements harness.Sampler.
func (Log) Samples(turn int) []history.Operation {
	return []history.Operation{{Kind: history.Append, Input: history.Ints(int64(turn))}, readLog(0)}
}

// Bind implements harness.Workload.
func (Log) Bind(client harness.Client) (harness.Invoke, error) {
	return bind(Log{}.Name(), client, func(ctx context.Context, log LogClient, operation history.Operation) (history.Value, error) {
		switch operation.Kind {
		case history.Append:
			return one(log.Append(ctx, operation.Input.At(0)))
		case history.ReadLog:
			entries, err := log.Entries(ctx, operation.Input.At(0), int(operation.Input.At(1)))
			numbers := xslices.FlatMap(entries, func(e Entry) []int64 { return []int64{e.Offset, e.Value} })
			return history.Ints(numbers...), err
		}
		return history.Value{}, noOperation(operation)
	})
}

// Check implements harness.Workload.
func (Log) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	return checker.Check(ctx, run, checker.Log, options)
}
