package workloads

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// No request spans two prefixes, so that a search can order the operations of each prefix alone.
var firstPrefixes = [...]string{"a", "b", "c"}

const (
	keysInPrefix = 4
	// The search takes time that is exponential in the updates of unknown outcome, and memory that is quadratic in the
	// operations. A store that needs it therefore gets a new prefix when one has reached either limit.
	mostUnknownInPrefix = 3
	mostAnswersInPrefix = 1000
)

// A prefixUse counts what has been done under one of the prefixes in use.
type prefixUse struct {
	name             string // empty for the first ones
	answers, unknown int
}

// prefixes returns those in use. The caller holds the lock.
func (k *kvFacts) prefixes() (names [len(firstPrefixes)]string) {
	for i, use := range k.inUse {
		names[i] = cmp.Or(use.name, firstPrefixes[i])
	}
	return names
}

// prefix returns one of those in use.
func (k *kvKnowledge) prefix(i int) string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.prefixes()[i]
}

// count takes note of a completed operation under a prefix, and replaces the prefix if that is due.
func (k *kvKnowledge) count(prefix string, o *history.Operation) {
	k.mu.Lock()
	defer k.mu.Unlock()
	names := k.prefixes()
	i := slices.Index(names[:], prefix)
	if i < 0 || !k.unordered && k.rotation == nil {
		return
	}
	use := &k.inUse[i]
	if o.Outcome == history.OK {
		use.answers++
	} else if o.Outcome == history.Info && kvop.Kinds[o.Kind].Updates {
		use.unknown++
	}
	tooLong := k.unordered && (use.answers >= mostAnswersInPrefix || use.unknown >= mostUnknownInPrefix)
	rotates := k.rotation != nil && use.answers >= operationsPerKey*keysInPrefix && len(k.retired) < fastGenerations
	if tooLong || rotates {
		k.retire(i)
	}
}

// rotate makes the prefixes retire early, so that their keys can be deleted for good.
func (k *kvKnowledge) rotate() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.rotation = new(keyRotation)
}

// takeRetired returns a retired key to delete, if one is due.
func (k *kvKnowledge) takeRetired() (key string, ok bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.rotation == nil {
		return "", false
	}
	k.rotation.advance(len(k.retired), keysInPrefix, func(prefix, index int) string { return fmt.Sprint(k.retired[prefix], index) })
	return k.rotation.takeRetired()
}

// isRetired reports whether no further request will change the keys of a query.
func (k *kvKnowledge) isRetired(q kv.Query) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	names := k.prefixes()
	return q.Key != "" && !slices.ContainsFunc(names[:], func(prefix string) bool { return strings.HasPrefix(q.Key, prefix) })
}

// keys returns the keys that a query selects. Those in use come last.
func (k *kvKnowledge) keys(q kv.Query) (keys []string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	names := k.prefixes()
	for _, prefix := range slices.Concat(k.retired, names[:]) {
		if !strings.HasPrefix(q.Key, prefix) && q.Key != "" {
			continue
		}
		for i := range keysInPrefix {
			if key := fmt.Sprint(prefix, i); kvop.Matches(q, key) {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// finalReads returns a worker's share of the reads that go through every node for every key that was ever used.
func (k *kvKnowledge) finalReads(namespace string, worker harness.Worker) harness.Generator {
	var own []string
	for i, key := range k.keys(kv.Query{Prefix: true}) {
		if readsFinally(worker, i/(keysInPrefix*len(firstPrefixes))*finalReaders) {
			own = append(own, key)
		}
	}
	return readKeys(namespace, own)
}

func readKeys(namespace string, keys []string) harness.Generator {
	return harness.Each(xslices.Map(keys, func(key string) history.Operation { return kvRequest(kv.Get, key, 0).Operation(namespace) }))
}
