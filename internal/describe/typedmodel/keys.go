package typedmodel

import (
	"fmt"
	"math/rand/v2"
	"sync"
)

// An operation of unknown outcome stays pending for the rest of its key's history, and multiplies the orders that a
// search must try. Two keys are in use at a time, and these limits keep their histories short.
const (
	// perKey is the number of operations after which a new key replaces the older one.
	perKey = 40
	// unknownPerKey is the number of unknown outcomes after which a key is replaced. Calls in progress may add more.
	unknownPerKey = 4
)

// keys numbers the keys and the operations of a trial.
type keys struct {
	mu       sync.Mutex
	issued   int
	position int         // divided by perKey, it is the older key in use
	unknown  map[int]int // by key
}

func keyName(number int) string { return fmt.Sprint("k", number) }

func (k *keys) next(random *rand.Rand) (key, unique int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.issued++
	k.position++
	return k.position/perKey + random.IntN(2), k.issued
}

// countUnknown records an unknown outcome on a key.
func (k *keys) countUnknown(key int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.unknown == nil {
		k.unknown = map[int]int{}
	}
	k.unknown[key]++
	if k.unknown[key] >= unknownPerKey {
		k.position = max(k.position, (key+1)*perKey)
	}
}

func (k *keys) hasTooManyUnknown(key int) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.unknown[key] >= unknownPerKey
}

// last returns the highest numbers that next may have returned.
func (k *keys) last() (key, unique int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.position/perKey + 1, k.issued
}
