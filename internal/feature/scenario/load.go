package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/feature/typedmodel"
)

const (
	// spareKey is read to see whether a node serves. Each worker writes a key that begins with it.
	spareKey = "rashomon"
	// warmUpTries is how often a node is asked before the steps, unless it answers.
	warmUpTries = 3
	// recoveryPause separates a worker's requests after the steps.
	recoveryPause = 50 * time.Millisecond
)

// A load adds the keys of the steps to a workload's final reads. Unless the workload runs beside the steps, it also replaces
// its operations by the fewest that show whether each node serves before and after them.
type load struct {
	harness.Workload
	beside     bool
	stepsEnded atomic.Bool

	mu     sync.Mutex
	keys   []string // of the steps
	known  map[string]bool
	writes bool // whether a step has tried to write a register
}

// note records the operation of a step.
func (l *load) note(key string, kind history.Kind) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.writes = l.writes || kind == history.Write
	if l.known == nil {
		l.known = map[string]bool{}
	}
	if !l.known[key] {
		l.known[key], l.keys = true, append(l.keys, key)
	}
}

func (l *load) used() (keys []string, writes bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.keys), l.writes
}

// read returns an operation that only reads the key, if the workload has one.
func (l *load) read(random *rand.Rand, key string) (history.Operation, bool) {
	if model, ok := l.Workload.(*typedmodel.Workload); ok {
		return model.Read(random, key)
	}
	return history.Operation{Kind: history.Read, Key: key}, l.hasRegisters()
}

func (l *load) hasRegisters() bool { return l.Name() == checker.Register.String() }

func ownKey(worker harness.Worker) string { return fmt.Sprint(spareKey, ".", worker.Index) }

// Generators implements harness.Workload.
func (l *load) Generators(workers []harness.Worker) []harness.Generator {
	if l.beside {
		return l.Workload.Generators(workers)
	}
	return harness.PerWorker(l.probes)(workers)
}

// probes reads until that is answered, and ends. After the steps, it goes on with reads, and with writes if the steps had any.
func (l *load) probes(worker harness.Worker) harness.Generator {
	var before, after int64 // the operations so far
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		read, canRead := l.read(worker.Rand, spareKey)
		if !l.stepsEnded.Load() {
			before++
			return read, canRead && before <= warmUpTries && (turn.Previous == nil || !turn.Previous.Answered())
		}
		after++
		if after > 1 {
			turn.At = max(turn.At, turn.Now+recoveryPause)
		}
		if _, writes := l.used(); writes && after%2 == 1 {
			return history.Operation{Kind: history.Write, Key: ownKey(worker), Input: history.Ints(after)}, true
		}
		return read, canRead
	})
}

// Final implements harness.Workload. One worker at each node reads each key of the steps.
func (l *load) Final(worker harness.Worker) harness.Generator {
	keys, writes := l.used()
	if worker.Index >= max(worker.Stride, 1) {
		keys = nil
	}
	if writes && !l.beside {
		keys = append(keys, ownKey(worker))
	}
	reads := harness.Each(xslices.FilterMap(keys, func(key string) (history.Operation, bool) { return l.read(worker.Rand, key) }))
	if l.beside {
		return harness.Then(reads, l.Workload.Final(worker))
	}
	return reads
}
