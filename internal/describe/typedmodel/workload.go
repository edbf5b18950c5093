// Package typedmodel makes a workload of a Porcupine model that has its own types of inputs and outputs. It implements
// rashomontest.Porcupine.
package typedmodel

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// Name is the name of every such workload.
const Name = "model"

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
	// NewSession makes the inputs of the workers. Input then makes only those that no reply precedes.
	NewSession func() Session
}

// A Workload runs one trial at a time.
type Workload struct {
	Spec
	model           model
	inputs, outputs codec
	untyped         codec // for what Partition returns
	originals       originals
	keys            *keys

	keyPrefix string // see PrefixKeys

	// Set by rehearse.
	basics []any // outputs that any operation might have had
	states []any // some that the inputs lead to, beginning with the initial ones
	probe  *probe
	// Rate is the default number of operations per second, or 0 if the model does not limit it.
	Rate float64
}

const (
	kind history.Kind = "op"
	// A worker whose operations keep ending with unknown outcomes doubles the time between them, within these limits.
	minBackoff, maxBackoff = 10 * time.Millisecond, 320 * time.Millisecond
	// readDraws is how many inputs are drawn in search of one that only reads.
	readDraws = 30
)

// New returns the workload, or an error if its model cannot work.
func New(spec Spec) (*Workload, error) {
	types := newTypeNames(spec.In, spec.Out)
	w := &Workload{
		Spec: spec, keys: &keys{},
		inputs: codec{spec.In, types}, outputs: codec{spec.Out, types}, untyped: codec{reflect.TypeFor[any](), types},
	}
	w.originals.reset()
	var err error
	if w.model, err = modelOf(spec.Model); err != nil {
		return nil, err
	}
	return w, w.rehearse()
}

// Name implements harness.Workload.
func (*Workload) Name() string { return Name }

// Generators implements harness.Workload.
func (w *Workload) Generators(workers []harness.Worker) []harness.Generator {
	w.keys = &keys{}
	w.originals.reset()
	return harness.PerWorker(w.generator)(workers)
}

func (w *Workload) generator(worker harness.Worker) harness.Generator {
	var key int // of the previous operation
	var backoff time.Duration
	var own *client
	if w.NewSession != nil {
		own = w.newClient(worker.Index)
	}
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		if previous := turn.Previous; previous != nil && previous.Outcome == history.Info {
			if previous.Kind != opclass.ModelRead {
				w.keys.countUnknown(key)
			}
			backoff = min(max(2*backoff, minBackoff), maxBackoff)
			turn.At = max(turn.At, turn.Now+backoff-(previous.Complete-previous.Invoke))
		} else {
			backoff = 0
		}
		d := draw{Seed: worker.Rand.Uint32()}
		previousKey := key
		key, d.Unique = w.keys.next(worker.Rand)
		// With many clients, a key would be replaced before a session could use what it has learned about it.
		answered := turn.Previous != nil && turn.Previous.Outcome == history.OK
		if own != nil && answered && worker.Rand.IntN(2) == 0 && !w.keys.hasTooManyUnknown(previousKey) {
			key = previousKey
		}
		d.Key = w.keyPrefix + keyName(key)
		if own != nil {
			return own.next(turn.Previous, d), true
		}
		return w.operation(d, w.input(d)), true
	})
}

// PrefixKeys is called by the harness for an attached cluster. That prefixes only the key of an operation, which Run does
// not get, so the keys within inputs need the prefix from the start.
func (w *Workload) PrefixKeys(prefix string) {
	if !w.PerKey {
		w.keyPrefix = prefix
	}
}

// Final implements harness.Workload. It visits every key again, with a read if it finds one, to expose lost updates.
func (w *Workload) Final(worker harness.Worker) harness.Generator {
	var operations []history.Operation
	lastKey, issued := w.keys.last()
	for i := worker.Index; i <= lastKey; i += worker.Of {
		d, input, _ := w.drawRead(worker.Rand, w.keyPrefix+keyName(i), issued+1+i)
		operations = append(operations, w.operation(d, input))
	}
	return harness.Each(operations)
}

func (w *Workload) input(d draw) any { return w.Input(d.random(), d.Key, d.Unique) }

func (w *Workload) declaredRead(input any) bool { return w.ReadOnly != nil && w.ReadOnly(input) }

// drawRead returns an input that seems only to read, or else any input and false.
func (w *Workload) drawRead(random *rand.Rand, key string, unique int) (d draw, input any, reads bool) {
	for i := 0; i < readDraws && !reads; i++ {
		d = draw{Seed: random.Uint32(), Key: key, Unique: unique}
		input = w.input(d)
		reads = w.seemsToRead(input)
	}
	return d, input, reads
}

func (w *Workload) operation(d draw, input any) history.Operation {
	return w.operationOn(d.Key, input, &d)
}

// operationOn is like operation for an input that need not come from a draw.
func (w *Workload) operationOn(key string, input any, from *draw) history.Operation {
	encoded := w.inputs.encode(input)
	o := history.Operation{Kind: kind, Input: w.originals.record(input, encoded, from)}
	if w.PerKey || strings.Contains(encoded.content.String(), key) { // without PerKey, it is only a label
		o.Key = key
	}
	if w.declaredRead(input) {
		o.Kind = opclass.ModelRead
	}
	return o
}

// inputToRun returns the input of an operation. It panics if a replay cannot restore it, which ends the trial.
func (w *Workload) inputToRun(recorded history.Value) any {
	if kept, found := w.originals.find(recorded); found {
		return kept.value
	}
	input, encoded, _, err := w.restore(w.inputs, recorded, w.input)
	if err != nil {
		panic(fmt.Errorf("cannot replay the input %s as a %s: %w; Input must return the same value for the same Draw", recorded, w.In, err))
	}
	w.originals.adopt(recorded, input, encoded)
	return input
}

// Bind implements harness.Workload.
func (w *Workload) Bind(client harness.Client) (harness.Invoke, error) {
	if !reflect.TypeOf(client).AssignableTo(w.Client) {
		return nil, fmt.Errorf("the model needs a client of type %s, but Dial returns a %T", w.Client, client)
	}
	return func(ctx context.Context, o history.Operation) (history.Value, error) {
		output, err := w.Run(ctx, client, o.Key, w.inputToRun(o.Input))
		if err != nil {
			return history.Value{}, err
		}
		return w.originals.record(output, w.outputs.encode(output), nil), nil
	}, nil
}
