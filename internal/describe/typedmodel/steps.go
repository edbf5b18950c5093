package typedmodel

import (
	"math/rand/v2"

	"github.com/rashomon-io/rashomon/harness/history"
)

// This file serves scenarios, whose steps bring their own inputs.

// Operation returns the operation that has an input of the model.
func (w *Workload) Operation(key string, input any) history.Operation {
	return w.operationOn(key, input, nil)
}

// Output returns the value that an operation's recorded output stands for.
func (w *Workload) Output(recorded history.Value) (any, error) {
	return (&loader{workload: w, latest: true}).load(w.outputs, recorded)
}

// Read returns an operation that seems only to read the key, if one can be drawn.
func (w *Workload) Read(random *rand.Rand, key string) (history.Operation, bool) {
	d, input, reads := w.drawRead(random, key, 1)
	return w.operation(d, input), reads
}
