package main

import (
	"encoding/json"
	"log"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/kv"
)

// tables are the replicated state. A key is meant to name either a value or a counter.
type tables struct {
	Values   map[string]string `json:"values"`
	Counters map[string]int64  `json:"counters,omitempty"`
}

func newTables() tables {
	return tables{Values: map[string]string{}, Counters: map[string]int64{}}
}

type fsm struct {
	mu sync.RWMutex
	tables
	checkpoint checkpoint
	// loaded is set once the node has started.
	loaded atomic.Bool
}

func newFSM() *fsm { return &fsm{tables: newTables()} }

func (f *fsm) get(key string) kv.Result {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if count, ok := f.Counters[key]; ok {
		return kv.Result{Value: strconv.FormatInt(count, 10)}
	}
	value, ok := f.Values[key]
	return kv.Result{Value: value, Missing: !ok}
}

// Apply returns a kv.Result.
func (f *fsm) Apply(entry *raft.Log) any {
	var c kv.Command
	if err := json.Unmarshal(entry.Data, &c); err != nil {
		log.Fatalf("decoding entry %d: %v", entry.Index, err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	switch c.Op {
	case kv.Put:
		f.Values[c.Key] = c.Value
	case kv.Delete:
		delete(f.Values, c.Key)
		delete(f.Counters, c.Key)
	case kv.Swap:
		if value, ok := f.Values[c.Key]; !ok || value != c.Expected {
			return kv.Result{Mismatch: true}
		}
		f.Values[c.Key] = c.Value
	case kv.Add:
		f.Counters[c.Key] += c.Delta
	}
	return kv.Result{}
}
