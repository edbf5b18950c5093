package typedmodel

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/anishathalye/porcupine"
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
