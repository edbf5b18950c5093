package scenario

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

const (
	// warmUpTries is how often a node is asked before the steps, unless it answers.
	warmUpTries = 3
	// warmUpWrites is how many writes it takes to show that a node accepts them beside the others, with some to spare.
	warmUpWrites = 5
	// warmUpValue differs from the values after the steps, which are odd.
	warmUpValue = 2
	// recoveryPause separates a worker's requests after the steps.
	recoveryPause = 50 * time.Millisecond
)

// A load adds the keys of the steps to a workload's final reads. Unless the workload runs beside the steps, it also replaces
// its operations by the fewest that show whether each node serves before and after them.
type load struct {
	harness.Workload
	beside     bool
	ownWrites  drivers.OwnWrites
	stepsEnded atomic.Bool
	ownClients atomic.Bool // whether a step has taken an address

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

// used returns the keys of the steps, and whether the workers write after them.
func (l *load) used() (keys []string, writes bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	writes = l.ownWrites == drivers.WritesAroundSteps || l.ownWrites == drivers.WritesAfterSteps && l.writes
	return slices.Clone(l.keys), writes
}

// read returns an operation that only reads the key, if the workload has one.
func (l *load) read(random *rand.Rand, key string) (history.Operation, bool) {
	if model, ok := l.Workload.(*typedmodel.Workload); ok {
		return model.Read(random, key)
	}
	return history.Operation{Kind: history.Read, Key: key}, l.hasRegisters()
}

func (l *load) hasRegisters() bool { return workloadtable.Of(l.Name()).HasRegisters() }

func ownKey(worker harness.Worker) string { return fmt.Sprint(driverrun.OwnKey, ".", worker.Index) }

// Generators implements harness.Workload.
func (l *load) Generators(workers []harness.Worker) []harness.Generator {
	if l.beside {
		return l.Workload.Generators(workers)
	}
	return harness.PerWorker(l.probes)(workers)
}

// probes has the operations of a worker. The harness starts it before the steps, and again after them.
func (l *load) probes(worker harness.Worker) harness.Generator {
	before, after := l.beforeSteps(worker), l.afterSteps(worker)
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		if l.stepsEnded.Load() {
			return after(turn)
		}
		return before(turn)
	})
}

// beforeSteps reads until that is answered. If it also writes, it uses several keys, because a node may accept only some.
func (l *load) beforeSteps(worker harness.Worker) harness.GeneratorFunc {
	var reads, writes int
	return func(turn *harness.Turn) (history.Operation, bool) {
		answered := turn.Previous != nil && turn.Previous.Answered()
		if writes == 0 && reads < warmUpTries && !answered {
			reads++
			return l.read(worker.Rand, driverrun.OwnKey)
		}
		key := ownKey(worker)
		if writes > 0 {
			key = fmt.Sprint(key, ".", writes)
		}
		writes++
		write := history.Operation{Kind: history.Write, Key: key, Input: history.Ints(warmUpValue)}
		return write, l.ownWrites == drivers.WritesAroundSteps && writes <= warmUpWrites
	}
}

// afterSteps goes on with reads, and perhaps with writes in between.
func (l *load) afterSteps(worker harness.Worker) harness.GeneratorFunc {
	var issued int64
	return func(turn *harness.Turn) (history.Operation, bool) {
		issued++
		if issued > 1 {
			turn.At = max(turn.At, turn.Now+recoveryPause)
		}
		if _, writes := l.used(); writes && issued%2 == 1 {
			return history.Operation{Kind: history.Write, Key: ownKey(worker), Input: history.Ints(issued)}, true
		}
		return l.read(worker.Rand, driverrun.OwnKey)
	}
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
