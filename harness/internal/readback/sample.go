package readback

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/node/aging"
)

const (
	// sampleEvery is the number of a worker's operations for each one that writes a key of the sample.
	sampleEvery = 16
	// lastWrites is the number of writes at the end of each step that all go to the sample.
	lastWrites = 3 * aging.Stride
	// maxSampled limits the keys that a trial reads through each node.
	maxSampled = 128
	// sampleFile is saved with the aged disks. Each line has a key and its value.
	sampleFile = "sample.txt"
)

// A Sample is the keys of an aging trial whose values are known. The workload's own keys would show
// little, because it overwrites them all the time: the end of the log restores them without any snapshot.
type Sample struct {
	takesAll atomic.Bool // see lastWrites

	mu     sync.Mutex
	values map[string]int64 // 0 once a write had an unknown outcome
}

// NewSample makes the generators of the named workload write the sample. Each key has one writer, and some are
// overwritten much later. maxWorkers keeps the values of different workers apart.
func NewSample(workload string, generators []clientload.Generator, maxWorkers int64) *Sample {
	s := &Sample{values: map[string]int64{}}
	for worker, next := range generators {
		var turns int64
		generators[worker] = func(round *clientload.Round, now time.Duration, previous *history.Operation) (clientload.Step, bool) {
			step, ok := next(round, now, previous)
			turns++
			if turns%sampleEvery != 1 && !s.takesAll.Load() {
				return step, ok
			}
			n := turns/sampleEvery + 1
			key, value := fmt.Sprintf("s%d.%d", n, worker), n*maxWorkers+int64(worker)
			if turns%sampleEvery != 1 {
				key = fmt.Sprintf("t%d.%d", turns, worker)
			} else if n%3 == 0 {
				key = fmt.Sprintf("s%d.%d", n/3, worker)
			}
			round.AfterOperation(func(o *history.Operation) { s.note(key, value, o) })
			return clientload.Step{Operation: sampleOperation(workload, key, value), Wait: step.Wait}, ok
		}
	}
	return s
}

// Remaining announces how many writes are left in the present step of aging.
func (s *Sample) Remaining(writes int) { s.takesAll.Store(writes <= lastWrites) }

func (s *Sample) note(key string, value int64, o *history.Operation) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch old, written := s.values[key]; {
	case o == nil || o.Outcome == history.Fail:
	case o.Outcome == history.Info || written && old == 0:
		s.values[key] = 0
	default:
		s.values[key] = value
	}
}

// Save writes an evenly spread part of the sample to dir. The load must have stopped.
func (s *Sample) Save(dir string) error {
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(s.values)), func(key string) bool { return s.values[key] == 0 })
	var text []byte
	for i := range min(len(keys), maxSampled) {
		key := keys[i*len(keys)/min(len(keys), maxSampled)]
		text = fmt.Appendf(text, "%s %d\n", key, s.values[key])
	}
	return os.WriteFile(filepath.Join(dir, sampleFile), text, 0o600)
}

// sampleOperation returns the workload's write of a key, or its read if value is 0.
func sampleOperation(workload string, key string, value int64) history.Operation {
	switch isKV := workloadtable.Of(workload).Model.Has(kv.Put); {
	case isKV && value == 0:
		return kvop.Request{Step: kv.Step{Kind: kv.Get, Query: kv.Query{Key: "v"}}}.Operation(key + ".")
	case isKV:
		return kvop.Request{Step: kv.Step{Kind: kv.Put, Query: kv.Query{Key: "v"}, Value: value}}.Operation(key + ".")
	case value == 0:
		return history.Operation{Kind: history.Read, Key: key}
	}
	return history.Operation{Kind: history.Write, Key: key, Input: history.Ints(value)}
}

// sampleValue returns what a read of the sample has returned.
func sampleValue(o history.Operation) string {
	if o.Kind == history.Read && o.Output.Len() > 0 {
		return strconv.FormatInt(o.Output.At(0), 10)
	}
	if reply, _ := kvop.ParseReply(&kvop.Request{}, o.Output); len(reply.Entries) > 0 {
		return strconv.FormatInt(reply.Entries[0].Value, 10)
	}
	return "nothing"
}
