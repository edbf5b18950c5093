package settle

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
)

// leaves returns the scalars in a value, in order. Those that are not integers are hashed. The caller
// must not change the result.
func leaves(v history.Value) []int64 {
	if v.IsInts() {
		return v.Ints()
	}
	var tree any
	if decode(v, &tree) != nil {
		return nil
	}
	return appendLeaves(nil, tree)
}

// decode is like v.Decode, but keeps numbers exact.
func decode(v history.Value, into any) error {
	decoder := json.NewDecoder(strings.NewReader(v.String()))
	decoder.UseNumber()
	return decoder.Decode(into)
}

func appendLeaves(to []int64, tree any) []int64 {
	switch tree := tree.(type) {
	case nil:
		return to
	case []any:
		for _, item := range tree {
			to = appendLeaves(to, item)
		}
		return to
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(tree)) {
			if name != "revision" { // a store's revision may grow while its data stays the same
				to = appendLeaves(to, tree[name])
			}
		}
		return to
	case json.Number:
		if integer, err := tree.Int64(); err == nil {
			return append(to, integer)
		}
	}
	hash := fnv.New64a()
	_, _ = fmt.Fprint(hash, tree) // a hash does not fail
	return append(to, int64(hash.Sum64()))
}

// A step is one micro-operation of a transaction.
type step struct {
	does, key string
	values    []int64
}

// steps returns what a transaction did or, if it has no output, what it was asked to do.
func steps(o *history.Operation) []step {
	recorded := o.Output
	if recorded.IsNone() {
		recorded = o.Input
	}
	var triples [][3]any
	if decode(recorded, &triples) != nil {
		return nil // the checker reports it
	}
	all := make([]step, len(triples))
	for i, triple := range triples {
		does, _ := triple[0].(string)
		all[i] = step{does, fmt.Sprint(triple[1]), appendLeaves(nil, triple[2])}
	}
	return all
}

// scramble is the finalizer of SplitMix64. Sums of its results compare collections regardless of order.
func scramble(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
