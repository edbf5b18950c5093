package workloads

import (
	"cmp"
	"context"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A SetClient serves one set that only grows.
type SetClient interface {
	Add(ctx context.Context, element int64) error
	// Elements returns all elements, in any order.
	Elements(ctx context.Context) ([]int64, error)
	Close() error
}

// A SetRemover is a SetClient that can also remove elements. Hunts then do that, and so does a trial with
// Deletes, Set.RemovePercent or the guarantee "add wins".
type SetRemover interface {
	SetClient
	// RemoveFromSet removes the element. Removing a missing element succeeds.
	RemoveFromSet(ctx context.Context, element int64) error
}

// Set adds elements, each once, reads the whole set now and then, and once
// more through every worker in the end. It tells exactly which acknowledged
// elements were lost, because nothing ever overwrites one.
type Set struct {
	// ReadPercent is of all operations; default 4. Reads return everything, so
	// they dominate the history's size.
	ReadPercent int
	// RemovePercent is the share of all operations that remove an element that the client has seen, instead
	// of adding one. It needs a SetRemover.
	RemovePercent int
}

// Name implements harness.Workload.
func (Set) Name() string { return checker.Set.String() }

const setReadPercent = 4

var readAll = history.Operation{Kind: history.ReadAll}

// Generators implements harness.Workload.
func (s Set) Generators(workers []harness.Worker) []harness.Generator {
	shared := &setChanges{removed: map[int64]bool{}, readded: map[int64]bool{}}
	return harness.PerWorker(func(worker harness.Worker) harness.Generator {
		if removes := s.removeShare(worker); removes > 0 {
			return newSetChanger(worker, s.ReadPercent, removes, shared)
		}
		return s.generator(worker)
	})(workers)
}

func (s Set) generator(worker harness.Worker) harness.Generator {
	next := int64(worker.Index) // unique: a worker adds its own residue class
	return withReads(worker, cmp.Or(s.ReadPercent, setReadPercent), readAll, harness.GeneratorFunc(func(*harness.Turn) (history.Operation, bool) {
		next += int64(worker.Of)
		return history.Operation{Kind: history.Add, Input: history.Ints(next)}, true
	}))
}

// Final implements harness.Workload.
func (Set) Final(harness.Worker) harness.Generator {
	return harness.Each([]history.Operation{readAll})
}

// Samples implements harness.Sampler.
func (s Set) Samples(turn int) []history.Operation {
	if s.RemovePercent > 0 {
		kept, removed := int64(2*turn), int64(2*turn+1)
		return []history.Operation{onElement(history.Add, kept), onElement(history.Add, removed), onElement(history.Remove, removed), readAll}
	}
	return []history.Operation{{Kind: history.Add, Input: history.Ints(int64(turn))}, readAll}
}

// Bind implements harness.Workload.
func (s Set) Bind(client harness.Client) (harness.Invoke, error) {
	if s.RemovePercent > 0 {
		if _, err := bindOwn[SetRemover](s.Name(), client, nil); err != nil {
			return nil, err
		}
	}
	return bind(Set{}.Name(), client, func(ctx context.Context, set SetClient, operation history.Operation) (history.Value, error) {
		switch operation.Kind {
		case history.Add:
			return history.Value{}, set.Add(ctx, operation.Input.At(0))
		case history.Remove:
			if remover, ok := set.(SetRemover); ok {
				return history.Value{}, remover.RemoveFromSet(ctx, operation.Input.At(0))
			}
		case history.ReadAll:
			elements, err := set.Elements(ctx)
			return history.Ints(elements...), err
		}
		return history.Value{}, noOperation(operation)
	})
}

// Check implements harness.Workload.
func (Set) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	return checker.Check(ctx, run, checker.Set, options)
}
