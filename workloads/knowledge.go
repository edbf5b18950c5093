package workloads

import (
	"sync"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

// registerKnowledge is the value that any client last saw under each active key. A compare-and-set that expects
// only what its own node has shown could always fail legally at a node that lags behind.
type registerKnowledge struct {
	rotation keyRotation
	races    createRaces
	deletes  deleteRounds

	mu         sync.Mutex
	generation int
	values     map[string]int64
	probed     bool // in this generation
	// probeBalance is the number of probes that were answered, minus those of unknown outcome.
	probeBalance int
}

// learn notes what an operation, which may be nil, has shown. It forgets the keys of earlier generations.
func (k *registerKnowledge) learn(operation *history.Operation, generation int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.values == nil || generation > k.generation {
		k.values, k.generation, k.probed = map[string]int64{}, generation, false
	}
	switch {
	case operation == nil || !marks.IsProbe(operation):
	case operation.Answered():
		k.probeBalance++
	case operation.Outcome == history.Info:
		k.probeBalance--
	}
	if value, ok := seen(operation); ok {
		k.values[operation.Key] = value
	}
}

// expected returns the value that a compare-and-set of the key should expect, or false if there is none.
func (k *registerKnowledge) expected(key string, mayProbe bool) (value int64, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if value, ok = k.values[key]; ok {
		return value, true
	}
	// A system may answer every probe with a server error or a timeout. More of those would look like an outage.
	if !mayProbe || k.probed || k.probeBalance < 0 {
		return 0, false
	}
	k.probed = true
	return marks.NeverWritten, true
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
