// Package typedmodel makes a workload of a Porcupine model that has its own types of inputs and outputs. It implements
// rashomontest.Porcupine.
package typedmodel

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

// A Spec is a rashomontest.Porcupine without its type parameters.
type Spec struct {
	Model           any
	Client, In, Out reflect.Type
	Input           func(random *rand.Rand, key string, unique int) any
	Run             func(ctx context.Context, client harness.Client, key string, input any) (any, error)
	// PerKey means that each key is a separate instance of the model.
	PerKey bool
	// These may be nil.
	Unknown  func(input any) any
	ReadOnly func(input any) bool
}

// A Workload runs one trial at a time.
type Workload struct {
	Spec
	model           model
	inputs, outputs codec
	issued          atomic.Int64 // inputs drawn in this trial

	// Set by rehearse.
	basics []any // outputs that any operation might have had
	states []any // some that the inputs lead to, beginning with the initial ones
	probe  *probe
	// Rate is the default number of operations per second, or 0 if the model does not limit it.
	Rate float64
}

const (
	kind history.Kind = "op"
	// perKey is the number of operations after which a new key replaces the older of the two in use. It keeps the
	// search short, because operations of unknown outcome stay pending for the rest of their key's history.
	perKey = 40
	// readDraws is how many inputs are drawn in search of one that only reads.
	readDraws = 30
)

// New returns the workload, or an error if its model cannot work.
func New(spec Spec) (*Workload, error) {
	w := &Workload{Spec: spec, inputs: codec{typ: spec.In}, outputs: codec{typ: spec.Out}}
	var err error
	if w.model, err = modelOf(spec.Model); err != nil {
		return nil, err
	}
	return w, w.rehearse()
}

// Name implements harness.Workload.
func (*Workload) Name() string { return "model" }

// Generators implements harness.Workload.
func (w *Workload) Generators(workers []harness.Worker) []harness.Generator {
	w.issued.Store(0)
	return harness.PerWorker(func(worker harness.Worker) harness.Generator {
		return harness.GeneratorFunc(func(*harness.Turn) (history.Operation, bool) {
			unique := int(w.issued.Add(1))
			key := keyName(unique/perKey + worker.Rand.IntN(2))
			return w.operation(key, w.Input(worker.Rand, key, unique)), true
		})
	})(workers)
}

// Final implements harness.Workload. It visits every key again, with a read if it finds one, to expose lost updates.
func (w *Workload) Final(worker harness.Worker) harness.Generator {
	var operations []history.Operation
	issued := int(w.issued.Load())
	for i := worker.Index; i <= issued/perKey+1; i += worker.Of {
		input, _ := w.drawRead(worker.Rand, keyName(i), issued+1+i)
		operations = append(operations, w.operation(keyName(i), input))
	}
	return harness.Each(operations)
}

func keyName(number int) string { return fmt.Sprint("k", number) }

// drawRead returns an input that seems only to read, or else any input and false.
func (w *Workload) drawRead(random *rand.Rand, key string, unique int) (input any, reads bool) {
	for i := 0; i < readDraws && !reads; i++ {
		input = w.Input(random, key, unique)
		reads = w.seemsToRead(input)
	}
	return input, reads
}

// operation panics if the input cannot be recorded, which ends the trial.
func (w *Workload) operation(key string, input any) history.Operation {
	encoded, err := w.inputs.encode(input)
	if err != nil {
		panic(fmt.Errorf("cannot record the model's input: %w", err))
	}
	if !w.PerKey && !strings.Contains(encoded.String(), key) { // it is only a label then
		key = ""
	}
	if w.ReadOnly != nil && w.ReadOnly(input) {
		return history.Operation{Kind: serving.ModelRead, Key: key, Input: encoded}
	}
	return history.Operation{Kind: kind, Key: key, Input: encoded}
}

// Bind implements harness.Workload.
func (w *Workload) Bind(client harness.Client) (harness.Invoke, error) {
	if !reflect.TypeOf(client).AssignableTo(w.Client) {
		return nil, fmt.Errorf("the model needs a client of type %s, but Dial returns a %T", w.Client, client)
	}
	return func(ctx context.Context, o history.Operation) (history.Value, error) {
		input, err := w.inputs.decode(o.Input)
		if err != nil {
			panic(fmt.Errorf("cannot read the input %s as a %s: %w", o.Input, w.In, err))
		}
		output, err := w.Run(ctx, client, o.Key, input)
		if err != nil {
			return history.Value{}, err
		}
		encoded, err := w.outputs.encode(output)
		if err != nil {
			panic(fmt.Errorf("cannot record the model's output: %w", err))
		}
		return encoded, nil
	}, nil
}
