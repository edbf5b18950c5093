package workloads

import (
	"cmp"
	"fmt"
)

// RetireKeys makes further operations use new keys. The harness calls it before the healthy phase.
func (w *KV) RetireKeys() {
	k := &w.known
	k.mu.Lock()
	defer k.mu.Unlock()
	for i := range k.inUse {
		k.retire(i)
	}
}

// retire replaces one of the prefixes in use. The caller holds the lock.
func (k *kvFacts) retire(i int) {
	k.retired = append(k.retired, k.prefixes()[i])
	k.inUse[i] = prefixUse{name: fmt.Sprintf("k%dx", len(k.retired))} // no other prefix begins with that
}

// RetireKeys makes further operations use new keys. The harness calls it before the healthy phase.
func (t *Transactions) RetireKeys() {
	t.written.Store(int64((t.generation() + 1) * t.keys() * cmp.Or(t.WritesPerKey, 32)))
}
