package workloads

import (
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

const (
	// operationsPerKey keeps the search short that a key with deletes needs.
	operationsPerKey = 15
	// fastGenerations limits the final reads: there are at most so many more generations than KeyLife would give.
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

// forClaim lets keys live long enough for two writes to be further apart than the tolerance of "last writer wins".
func (r Register) forClaim(worker harness.Worker) Register {
	const shortest, longest = time.Second, 10 * time.Second // beyond that, a default trial is too short anyway
	if tolerance := policyOf(worker).Bound(guarantee.SmallClockErrors); r.KeyLife == 0 && tolerance > shortest && tolerance <= longest {
		r.KeyLife = 2 * tolerance
	}
	return r
}

// shareOf returns a percentage of the total, rounded up. A negative one means none.
func shareOf(total, percent int) int { return (total*max(percent, 0) + 99) / 100 }

// rotatesByCount reports whether the registers are replaced after a number of operations, whatever the rate.
func (r Register) rotatesByCount(worker harness.Worker) bool {
	return worker.Deletes > 0 && r.KeyLife == 0
}

// generation returns that of the registers in use, for a workload that has its defaults.
func (r Register) generation(byCount bool, now time.Duration, turns int) int {
	byTime := int(now / r.KeyLife)
	if byCount {
		return min(turns/(operationsPerKey*r.Keys), byTime+fastGenerations)
	}
	return byTime
}

// A keyRotation chooses retired keys to delete. Every node has had time to store those, and no later write hides a
// value that returns.
type keyRotation struct {
	mu         sync.Mutex
	generation int
	retired    []string // to be deleted in this generation
}

// advance notes that the generations before the given one have retired. Each has the given number of keys.
func (k *keyRotation) advance(generation, keys int, name func(generation, index int) string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if generation <= k.generation {
		return
	}
	k.generation = generation
	// One key has just retired, and one is so old that a node has it even late in a long absence. No key is chosen
	// twice, and the last of each generation keeps the evidence of lost writes.
	if ended, others := generation-1, keys-2; others > 0 {
		k.retired = []string{name(ended, 0), name(ended/others, 1+ended%others)}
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
