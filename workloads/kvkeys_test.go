package workloads_test

import (
	"context"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/workloads"
)

// A keyCounter counts the puts of each key, and forgets the keys that are read.
type keyCounter struct {
	revision int64 // that it reports for every put
	puts     map[string]int
}

func (c *keyCounter) GetKey(_ context.Context, key string) (kv.Result, error) {
	delete(c.puts, key)
	return kv.Result{Revision: c.revision}, nil
}

func (c *keyCounter) PutKey(_ context.Context, key string, _ int64) (int64, error) {
	c.puts[key]++
	return c.revision, nil
}

func (*keyCounter) Close() error { return nil }

func TestKeysAreReplacedOnlyWithoutRevisions(t *testing.T) {
	for _, revision := range []int64{0, 1} {
		workload, client := &workloads.KV{Weights: map[history.Kind]int{kv.Put: 1_000_000, kv.Get: 1}}, &keyCounter{revision, map[string]int{}}
		invoke, err := workload.Bind(client)
		if err != nil {
			t.Fatal(err)
		}
		issue := func(generator harness.Generator, most int) {
			var turn harness.Turn
			for o, more := generator.Next(&turn); more && most > 0; o, more = generator.Next(&turn) {
				if _, err := invoke(t.Context(), o); err != nil {
					t.Fatal(err)
				}
				previous := o
				previous.Outcome = []history.Outcome{history.Info, history.OK}[min(most%10, 1)]
				turn.Previous, most = &previous, most-1
			}
		}
		issue(workload.Generators(oneWorker(0))[0], 1000)
		if keys := len(client.puts); revision == 0 && keys < 50 || revision != 0 && keys != 12 {
			t.Errorf("revision %d: 1000 puts, of which 100 timed out, used %d keys", revision, keys)
		}
		issue(workload.Final(oneWorker(0)[0]), 10_000)
		if len(client.puts) > 0 {
			t.Errorf("revision %d: the final reads left out %v", revision, client.puts)
		}
	}
}

// A node that is away can bring back only a key that was written before it left, deleted since, and then left alone.
func TestKVDeletesOldKeysForGood(t *testing.T) {
	const leaves, returns = 250, 950
	workers := oneWorker(0)
	workers[0].Deletes = 25
	generator := (&workloads.KV{Weights: map[history.Kind]int{kv.Put: 50, kv.Get: 50}}).Generators(workers)[0]
	stored, gone := map[string]bool{}, map[string]bool{}
	var turn harness.Turn
	for i := range returns {
		o, _ := generator.Next(&turn)
		o.Outcome, turn.Previous = history.OK, &o
		request, err := kvop.ParseRequest(&o)
		switch {
		case err != nil:
			t.Fatal(err)
		case o.Kind == kv.Get:
		case i < leaves:
			stored[request.Key] = o.Kind == kv.Put
		case o.Kind == kv.Put:
			delete(gone, request.Key)
		case stored[request.Key] && i < (leaves+returns)/2:
			gone[request.Key] = true
		}
	}
	if len(gone) < 4 {
		t.Errorf("only %v stayed deleted for half of the absence", gone)
	}
}
