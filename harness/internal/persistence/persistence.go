// Package persistence finds out whether a system writes its updates to disk as it acknowledges them, in
// worlds that cannot count syncs. It looks for the latest updates in a node's files. A snapshot lacks
// those, and so do the votes of a system that keeps its data in memory.
package persistence

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strconv"
	"sync"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// sampleSize is the number of updates that must all be found.
	sampleSize = 16
	// Smaller values occur in most files by chance.
	minValue = 10
)

// A Sample holds the latest acknowledged updates. The zero value is empty, and it is safe for concurrent use.
type Sample struct {
	mu      sync.Mutex
	updates [sampleSize]update
	added   int
}

type update struct {
	key        string
	input      history.Value
	overwrites bool
}

// Add adds an acknowledged update.
func (s *Sample) Add(o *history.Operation) {
	if o.Input.IsNone() { // a delete may leave no trace
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.updates[s.added%sampleSize] = update{o.Key, o.Input, o.Kind == history.Write || o.Kind == history.CompareAndSet}
	s.added++
}

// foundIn reports whether data has every update of a full sample. An update is recognized by its value or,
// since values may be small or encoded, by a key that occurs once for each of its updates.
func (s *Sample) foundIn(data []byte) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.added < sampleSize {
		return false
	}
	for _, u := range s.updates {
		peers := xslices.Filter(s.updates[:], func(other update) bool { return other.key == u.key })
		switch {
		case u.valueIn(data):
		case u.key != "" && bytes.Count(data, []byte(u.key)) >= len(peers):
		case u.overwrites && slices.ContainsFunc(peers, func(other update) bool { return other.valueIn(data) }):
		default:
			return false
		}
	}
	return true
}

// valueIn reports whether data has the written value, in decimal or as eight bytes.
func (u update) valueIn(data []byte) bool {
	values := u.input.Ints()
	if len(values) == 0 || values[len(values)-1] < minValue {
		return false
	}
	value := uint64(values[len(values)-1])
	return bytes.Contains(data, strconv.AppendUint(nil, value, 10)) ||
		bytes.Contains(data, binary.LittleEndian.AppendUint64(nil, value)) ||
		bytes.Contains(data, binary.BigEndian.AppendUint64(nil, value))
}
