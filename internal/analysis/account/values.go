package account

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Scalars returns the scalars in a value, in order. Those that are not integers are hashed. The caller
// must not change the result.
func Scalars(v history.Value) []int64 {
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
	var triples [][3]json.RawMessage
	if recorded.Decode(&triples) != nil {
		return nil // the checker reports it
	}
	all := make([]step, len(triples))
	for i, triple := range triples {
		var value history.Value
		if value.UnmarshalJSON(triple[2]) != nil {
			return nil
		}
		all[i] = step{strings.Trim(string(triple[0]), `"`), keyOf(triple[1]), Scalars(value)}
	}
	return all
}

// keyOf returns a micro-operation's key without quotes, unless it would then look like an integer key.
func keyOf(text json.RawMessage) string {
	bare := strings.Trim(string(text), `"`)
	if strings.Trim(bare, "-0123456789") == "" {
		return string(text)
	}
	return bare
}
