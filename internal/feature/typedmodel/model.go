package typedmodel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A model is either of Porcupine's kinds of model. Init, Equal and DescribeOperation are set; Step and StepContext are not used.
type model struct {
	porcupine.NondeterministicModel
	// step returns the states after an operation. If a deterministic model refuses it, refused is the state that Step
	// returns nevertheless.
	step func(ctx context.Context, state, input, output any) (after []any, refused any)
}

func modelOf(given any) (m model, err error) {
	switch given := given.(type) {
	case porcupine.Model:
		m = deterministic(given)
	case porcupine.NondeterministicModel:
		m.NondeterministicModel = given
		if given.StepContext != nil {
			m.step = func(ctx context.Context, state, in, out any) ([]any, any) {
				return given.StepContext(ctx, state, in, out), nil
			}
		} else if given.Step != nil {
			m.step = func(_ context.Context, state, in, out any) ([]any, any) { return given.Step(state, in, out), nil }
		}
	default:
		return m, fmt.Errorf("Model is a %T (want a porcupine.Model or a porcupine.NondeterministicModel)", given)
	}
	if m.Init == nil || m.step == nil {
		return m, errors.New("the model must set Init and either Step or StepContext")
	}
	if m.Equal == nil {
		m.Equal = func(a, b any) bool { return a == b }
		if seed := maphash.MakeSeed(); m.Hash == nil {
			m.Hash = func(state any) uint64 { return maphash.Comparable(seed, state) }
		}
	}
	if m.DescribeOperation == nil {
		m.DescribeOperation = func(input, output any) string { return fmt.Sprintf("%+v -> %+v", input, output) }
	}
	if m.DescribeState == nil {
		m.DescribeState = func(state any) string { return fmt.Sprint(state) }
	}
	return m, nil
}

func deterministic(given porcupine.Model) model {
	m := model{NondeterministicModel: porcupine.NondeterministicModel{
		Partition: given.Partition, PartitionEvent: given.PartitionEvent, Equal: given.Equal, Hash: given.Hash,
		DescribeOperation: given.DescribeOperation, DescribeState: given.DescribeState,
	}}
	if given.Init == nil || given.Step == nil && given.StepContext == nil {
		return m
	}
	m.Init = func() []any { return []any{given.Init()} }
	m.step = func(ctx context.Context, state, input, output any) ([]any, any) {
		var possible bool
		if given.StepContext != nil {
			possible, state = given.StepContext(ctx, state, input, output)
		} else {
			possible, state = given.Step(state, input, output)
		}
		if possible {
			return []any{state}, nil
		}
		return nil, state
	}
	return m
}

func (m model) has(states []any, state any) bool {
	return slices.ContainsFunc(states, func(other any) bool { return m.Equal(other, state) })
}

// partition returns the indices of the operations in each of the model's partitions, in the order of their first
// operations. It sets the operations' Metadata.
func (m model) partition(operations []porcupine.Operation) (parts [][]int, err error) {
	defer catch(&err)
	var all []int
	for i := range operations {
		operations[i].Metadata, all = i, append(all, i)
	}
	switch {
	case m.Partition != nil:
		for _, part := range m.Partition(slices.Clone(operations)) {
			var indices []int
			for _, o := range part {
				i, ok := o.Metadata.(int)
				if !ok {
					return nil, errors.New("it must return the operations that it is given, with their Metadata")
				}
				indices = append(indices, i)
			}
			parts = append(parts, indices)
		}
	case m.PartitionEvent != nil:
		for _, part := range m.PartitionEvent(eventsOf(operations)) {
			calls := xslices.FilterMap(part, func(e porcupine.Event) (int, bool) { return e.Id, e.Kind == porcupine.CallEvent })
			parts = append(parts, calls)
		}
	default:
		parts = [][]int{all}
	}
	if !slices.Equal(slices.Compact(slices.Sorted(slices.Values(slices.Concat(parts...)))), all) {
		return nil, errors.New("it must assign every operation to a partition")
	}
	parts = slices.DeleteFunc(parts, func(part []int) bool { return len(part) == 0 })
	slices.SortFunc(parts, func(a, b []int) int { return cmp.Compare(a[0], b[0]) })
	return parts, nil
}

// eventsOf returns the calls and returns in the order of time. The Id is the operation's index.
func eventsOf(operations []porcupine.Operation) (events []porcupine.Event) {
	for i, o := range operations {
		events = append(events,
			porcupine.Event{ClientId: o.ClientId, Kind: porcupine.CallEvent, Value: o.Input, Id: i},
			porcupine.Event{ClientId: o.ClientId, Kind: porcupine.ReturnEvent, Value: o.Output, Id: i})
	}
	at := func(e porcupine.Event) int64 {
		if e.Kind == porcupine.CallEvent {
			return operations[e.Id].Call
		}
		return operations[e.Id].Return
	}
	slices.SortStableFunc(events, func(a, b porcupine.Event) int { return cmp.Compare(at(a), at(b)) })
	return events
}
