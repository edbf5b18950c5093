package workloads

import (
	"sync"

	"github.com/rashomon-io/rashomon/harness/history"
)

// registerKnowledge is the value that any client last saw under each active key. A compare-and-set that expects
// only what its own node has shown could always fail legally at a node that lags behind.
type registerKnowledge struct {
	rotation keyRotation

	mu         sync.Mutex
	generation int
	values     map[string]int64
}

// learn notes what an operation, which may be nil, has shown. It forgets the keys of earlier generations.
func (k *registerKnowledge) learn(operation *history.Operation, generation int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.values == nil || generation > k.generation {
		k.values, k.generation = map[string]int64{}, generation
	}
	if value, ok := seen(operation); ok {
		k.values[operation.Key] = value
	}
}

func (k *registerKnowledge) value(key string) (value int64, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	value, ok = k.values[key]
	return value, ok
}

// seen returns the value that the operation left or found.
func seen(operation *history.Operation) (int64, bool) {
	switch {
	case operation == nil || operation.Outcome == history.Info:
		return 0, false
	case operation.Output.Len() == 1: // a read, or a mismatch
		return operation.Output.At(0), true
	case operation.Outcome == history.OK && operation.Input.Len() > 0:
		return operation.Input.At(operation.Input.Len() - 1), true
	}
	return 0, false
}
