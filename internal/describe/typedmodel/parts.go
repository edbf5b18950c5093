package typedmodel

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Package checker passes a checker.Call to the model. Here its Input is a list of indices, in this order. Pieces that
// the model cannot distinguish have equal calls, so that the search tries only one of them.
const (
	inputIndex  = iota // in recorded.values
	outputIndex        // in recorded.values
	partIndex
	originIndex // in recorded.origins; only in a witness
)

// unplaced is the kind of an operation of unknown outcome whose partition is unknown too.
const unplaced history.Kind = "unplaced"

// maxStandIns is how many recorded outputs are offered to Partition in place of a lost one.
const maxStandIns = 16

// A value is an input or an output as the model gets it.
type value struct {
	own     any
	content history.Value // its JSON, with the name of its type
}

func (r *recorded) valueAt(call any, index int) value {
	return r.values[call.(checker.Call).Input.At(index)]
}

func (r *recorded) input(call any) any { return r.valueAt(call, inputIndex).own }

func (r *recorded) output(call any) any { return r.valueAt(call, outputIndex).own }

func partOf(call any) int { return int(call.(checker.Call).Input.At(partIndex)) }

func isUnknown(answer any) bool { return answer.(checker.Answer).Outcome == history.Info }

func isRead(call any) bool { return call.(checker.Call).Kind == opclass.ModelRead }

// intern returns the index of a value in r.values.
func (r *recorded) intern(own any) int64 {
	encoded := r.untyped.encode(own)
	index := int64(len(r.values))
	if encoded.complete() {
		if earlier, ok := r.interned[encoded.content.String()]; ok {
			return earlier
		}
		r.interned[encoded.content.String()] = index
	}
	r.values = append(r.values, value{own, encoded.content})
	return index
}

// originOf returns the history's record of an operation from checker.ForPorcupine.
func originOf(o porcupine.Operation) *history.Operation { return o.Metadata.(*history.Operation) }

// typed replaces the calls and answers by the user's values. An unknown outcome gets the output nil.
func (l *loader) typed(operations []porcupine.Operation) (typed []porcupine.Operation, err error) {
	const advice = "; run the trial again, or use concrete types without errors, functions and shared pointers"
	for _, o := range operations {
		origin := originOf(o)
		o.Input, err = l.load(l.workload.inputs, origin.Input)
		if err != nil {
			return nil, fmt.Errorf("cannot restore an input of type %s: %w"+advice, l.workload.In, err)
		}
		switch origin.Outcome {
		case history.Fail:
			return nil, fmt.Errorf("the operation %+v returned ErrPrecondition; return the model's output for it instead", o.Input)
		case history.Info:
			o.Output = nil
		default:
			o.Output, err = l.load(l.workload.outputs, origin.Output)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot restore an output of type %s: %w"+advice, l.workload.Out, err)
		}
		if origin.Outcome == history.OK {
			l.observe(origin.Input, o.Input, o.Output)
		}
		typed = append(typed, o)
	}
	return typed, nil
}

// partition sets r.parts. It groups the operations by key if each is an instance of the model, and then as the model does.
func (r *recorded) partition(typed []porcupine.Operation) error {
	groups := map[string][]porcupine.Operation{}
	standIns := slices.Clone(r.basics)
	for _, o := range typed {
		key := ""
		if r.PerKey {
			key = originOf(o).Key
		}
		groups[key] = append(groups[key], o)
		if originOf(o).Outcome == history.OK && len(standIns) < len(r.basics)+maxStandIns {
			standIns = append(standIns, o.Output)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		if err := r.partitionGroup(groups[key], standIns); err != nil {
			return fmt.Errorf("the model's Partition failed: %w", err)
		}
	}
	return nil
}

func (r *recorded) partitionGroup(group []porcupine.Operation, standIns []any) error {
	var given, missing []porcupine.Operation
	for _, o := range group {
		placed := true
		switch {
		case originOf(o).Outcome != history.Info:
		case r.declaredRead(o.Input):
			continue
		case r.Unknown != nil:
			o.Output = r.Unknown(o.Input)
		default:
			o.Output, placed = r.model.standIn(o, standIns)
		}
		if placed {
			given = append(given, o)
		} else {
			missing = append(missing, o)
		}
	}
	parts, err := r.model.partition(given)
	if err != nil {
		return err
	}
	pieces := map[source]int{}
	for _, p := range slices.Concat(parts...) {
		pieces[p.source]++
	}
	dropped := 0
	for i, o := range given {
		switch {
		case pieces[source(i)] > 0:
		case originOf(o).Outcome != history.Info:
			dropped++
		case r.Unknown == nil:
			missing = append(missing, o)
		}
	}
	r.dropped += max(0, dropped-pieces[noSource])
	r.hasUnplaced = r.hasUnplaced || len(missing) > 0
	for _, part := range parts {
		operations := xslices.Map(part, func(p piece) porcupine.Operation { return r.pieceOperation(p, given) })
		if len(missing) > 0 {
			operations = append(operations, r.unplacedOperation(missing, part, given))
		}
		r.parts = append(r.parts, operations)
	}
	return nil
}

// pieceOperation converts a piece of the next partition for package checker.
func (r *recorded) pieceOperation(p piece, given []porcupine.Operation) porcupine.Operation {
	origin := &history.Operation{Process: p.ClientId, Invoke: time.Duration(p.Call), Complete: time.Duration(p.Return), Outcome: history.OK}
	callKind := kind
	if p.source != noSource {
		whole := given[p.source]
		origin = originOf(whole)
		input := whole.Input
		if reflect.TypeOf(p.Input) == reflect.TypeOf(input) { // ReadOnly knows no other types
			input = p.Input
		}
		if r.declaredRead(input) {
			callKind = opclass.ModelRead
		}
	} else if p.Return == math.MaxInt64 {
		origin.Outcome, origin.Complete = history.Info, origin.Invoke
	}
	return r.indexed(p.Operation, callKind, origin)
}

// unplacedOperation returns the earliest of the missing operations, on the clock of the partition.
func (r *recorded) unplacedOperation(missing []porcupine.Operation, part []piece, given []porcupine.Operation) porcupine.Operation {
	first := slices.MinFunc(missing, func(a, b porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	call := int64(math.MaxInt64)
	for _, p := range part {
		if p.source == noSource || given[p.source].Return >= first.Call {
			call = min(call, p.Return)
		}
	}
	first.Call = call
	return r.indexed(first, unplaced, originOf(first))
}

// indexed replaces the user's values by a call and an answer. The Metadata is what a witness gets.
func (r *recorded) indexed(o porcupine.Operation, kind history.Kind, origin *history.Operation) porcupine.Operation {
	input := r.intern(o.Input)
	output := r.intern(o.Output)
	indices := []int64{inputIndex: input, outputIndex: output, partIndex: int64(len(r.parts)), originIndex: int64(len(r.origins))}
	r.origins = append(r.origins, origin)
	shown := *origin
	shown.Kind, shown.Input = kind, history.Ints(indices...)
	o.Input = checker.Call{Kind: kind, Input: history.Ints(indices[:originIndex]...)}
	o.Output = checker.Answer{Outcome: origin.Outcome}
	o.Metadata = &shown
	return o
}
