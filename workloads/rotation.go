package workloads

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

const (
	// operationsPerKey keeps the search short that a key with deletes needs.
	operationsPerKey = 15
	// fastGenerations limits the final reads: each later generation also lasts for the usual KeyLife.
	fastGenerations = 200
)

// withDeletes applies harness.Trial.Deletes to a workload that has its defaults.
func (r Register) withDeletes(percent int) Register {
	updates := 100 - r.ReadPercent
	if percent != 0 {
		r.DeletePercent = min(shareOf(updates, percent), updates-r.CompareAndSetPercent)
	}
	return r
}

// shareOf returns a percentage of the total, rounded up. A negative one means none.
func shareOf(total, percent int) int { return (total*max(percent, 0) + 99) / 100 }

// rotatesByCount reports whether a keyRotation replaces KeyLife.
func (r Register) rotatesByCount(d *capability.Deletion) bool { return d.Percent > 0 && r.KeyLife == 0 }

// A keyRotation replaces the registers after a number of operations, whatever the rate. It also chooses retired
// keys to delete. Every node has had time to store those, and no later write hides a value that returns.
type keyRotation struct {
	mu         sync.Mutex
	operations int // in this generation
	began      time.Duration
	retired    []string // to be deleted in this generation
}

// count notes an operation, and advances the generation if that is due.
func (k *keyRotation) count(r Register, now time.Duration, generation *atomic.Int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.operations++
	ending := int(generation.Load())
	if k.operations <= operationsPerKey*r.Keys || ending >= fastGenerations && now < k.began+r.KeyLife {
		return
	}
	generation.Add(1)
	k.operations, k.began, k.retired = 1, now, nil
	// One key has just retired, and one is so old that a node has it even late in a long absence. No key is chosen
	// twice, and the last of each generation keeps the evidence of lost writes.
	if others := r.Keys - 2; others > 0 {
		k.retired = []string{registerKey(ending, 0), registerKey(ending/others, 1+ending%others)}
	}
}

// takeRetired returns a retired key to delete, if one is due.
func (k *keyRotation) takeRetired() (key string, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.retired) == 0 {
		return "", false
	}
	key, k.retired = k.retired[0], k.retired[1:]
	return key, true
}
