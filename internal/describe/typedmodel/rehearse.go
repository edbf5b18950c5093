package typedmodel

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/harness"
)

const (
	samples      = 300 // inputs that a rehearsal draws
	sampleStates = 32
	readyKey     = "ready"
	// unpartitionedRate keeps a history that is searched as a whole short.
	unpartitionedRate = 100
)

// A probe is an input that tests a node's readiness, and changes nothing that the trial will observe.
type probe struct {
	draw     draw
	isolated bool // it is in a partition of its own
}

// rehearse tries the model on sample inputs, without a cluster, and chooses the probe.
func (w *Workload) rehearse() (err error) {
	w.basics = basicOutputs(w.Out)
	if err := try(func() { w.states = w.model.Init(); w.model.has(w.model.Init(), w.states[0]) }); err != nil {
		return fmt.Errorf("the model must have an initial state, and an Equal function if == cannot compare its states: %w", err)
	}
	random := rand.New(rand.NewPCG(1, 1))
	var operations []porcupine.Operation
	for i := range samples {
		o := porcupine.Operation{Call: int64(2 * i), Return: int64(2*i + 1)}
		if err := try(func() { o.Input = w.Input(random, keyName(i/perKey), i+1); o.Output = w.placeholder(o.Input) }); err != nil {
			return fmt.Errorf("Input or Unknown panicked: %w", err)
		}
		w.inputs.encode(o.Input) // so that the types in its interfaces are known
		w.outputs.encode(o.Output)
		operations = append(operations, o)
	}
	// Without Unknown, the outputs are ones that Partition need not expect.
	parts, err := w.model.partition(operations)
	if err != nil && (w.Unknown != nil || isMistyped(err)) {
		return fmt.Errorf("the model's Partition failed: %w", err)
	}
	for _, p := range slices.Concat(parts...) {
		whole := p.source != noSource && reflect.DeepEqual(p.Input, operations[p.source].Input)
		if err := w.rehearseStep(p.Input, p.Output, whole && w.declaredRead(p.Input)); err != nil {
			return fmt.Errorf("with the input %+v, %w", p.Input, err)
		}
	}
	if len(parts) == 1 && !w.PerKey {
		w.Rate = unpartitionedRate
	}
	d, input, reads := w.drawRead(random, readyKey, samples+1)
	isolated := w.PerKey || w.isolates(operations, input)
	if reads || isolated {
		w.probe = &probe{d, isolated}
	}
	return nil
}

// isolates reports whether an input for readyKey shares no partition with the sample operations.
func (w *Workload) isolates(operations []porcupine.Operation, input any) bool {
	if !strings.Contains(w.inputs.encode(input).content.String(), readyKey) { // it may be alone by chance
		return false
	}
	parts, err := w.model.partition(append(operations, porcupine.Operation{Input: input, Output: w.placeholder(input), Call: 2 * samples, Return: 2 * samples}))
	if err != nil {
		return false
	}
	parts = slices.DeleteFunc(parts, func(part []piece) bool {
		return !slices.ContainsFunc(part, func(p piece) bool { return p.source == samples })
	})
	return len(parts) > 0 && len(slices.Concat(parts...)) == len(parts)
}

func isMistyped(err error) bool {
	_, mistyped := errors.AsType[*runtime.TypeAssertionError](err)
	return mistyped && !strings.Contains(err.Error(), " is nil, ")
}

// rehearseStep returns an error if the input shows that the model cannot work. It adds to w.states.
func (w *Workload) rehearseStep(input, output any, readOnly bool) error {
	m, ctx, initial := w.model, context.Background(), w.model.Init()[0]
	var after []any
	repeatable := m.has(m.Init(), initial)
	err := try(func() {
		after, _ = m.step(ctx, initial, input, output)
		m.DescribeOperation(input, output)
	})
	// Without Unknown, the output is one that the model need not expect.
	if isMistyped(err) || err != nil && w.Unknown != nil {
		return fmt.Errorf("the model panicked, given a %s and a %s: %w", w.In, w.Out, err)
	}
	if repeatable && !m.has(m.Init(), initial) {
		return errors.New("the model's Step modified the state that it was given; it must return a copy")
	}
	if err := try(func() { m.has(after, initial); m.has(after, w.states[len(w.states)-1]) }); err != nil {
		return fmt.Errorf("the model's states cannot be compared; set its Equal function: %w", err)
	}
	outputs := []any{output}
	if w.Unknown == nil {
		outputs = append(outputs, w.basics...)
	}
	next, _ := m.effects(ctx, w.states[len(w.states)-1], input, outputs)
	if len(next) > 0 && readOnly && w.Unknown == nil && len(w.states) == 1 {
		return errors.New("ReadOnly returned true, but the model's state changed")
	}
	if len(next) > 0 && len(w.states) < sampleStates {
		w.states = append(w.states, next[0])
	}
	return nil
}

// placeholder returns an output for an operation of unknown outcome.
func (w *Workload) placeholder(input any) any { return w.tried(input)[0] }

func (w *Workload) tried(input any) []any {
	if w.Unknown != nil {
		return []any{w.Unknown(input)}
	}
	return w.basics
}

// seemsToRead reports whether the input is declared read-only, or else changes none of the sample states.
func (w *Workload) seemsToRead(input any) bool {
	if w.ReadOnly != nil {
		return w.ReadOnly(input)
	}
	for i, state := range w.states {
		if next, accepted := w.model.effects(context.Background(), state, input, w.tried(input)); len(next) > 0 || i == 0 && !accepted {
			return false
		}
	}
	return len(w.states) > 1 // or else no input seems to write
}

// CanProbe reports whether Probe sends a request. It does not if every input might change the state.
func (w *Workload) CanProbe() bool { return w.probe != nil }

// Probe sends a harmless request before the trial, and returns its error. No other request may use the key.
func (w *Workload) Probe(ctx context.Context, client harness.Client, key string) error {
	if _, err := w.Bind(client); err != nil || w.probe == nil {
		return nil // the harness reports the wrong client
	}
	d := w.probe.draw
	d.Key = key
	input := w.input(d)
	output, err := w.Run(ctx, client, key, input)
	if err != nil || w.probe.isolated || w.ReadOnly != nil {
		return err
	}
	if next, accepted := w.model.effects(ctx, w.states[0], input, []any{output}); accepted && len(next) > 0 {
		panic(fmt.Errorf("the input %+v was taken for a read, but it changed the state; set the model's ReadOnly", input))
	}
	return nil
}
