package workloads_test

import (
	"context"
	"errors"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/workloads"
)

// A compactingStore counts its compactions.
type compactingStore struct {
	workloads.KVClient
	compactions int
}

func (s *compactingStore) CompactHistory(context.Context, int64) error {
	s.compactions++
	return nil
}

func TestOnlyOwnClustersAreCompacted(t *testing.T) {
	request := kvop.Request{Step: kv.Step{Kind: kv.Compact, Query: kv.Query{Revision: 5}}}
	for namespace, compacts := range map[string]bool{"kv.": true, "old.kv.": true, "rashomon/abcdefghij.kv.": false} {
		store := new(compactingStore)
		invoke, err := new(workloads.KV).Bind(store)
		if err != nil {
			t.Fatal(err)
		}
		_, err = invoke(t.Context(), request.Operation(namespace))
		if (store.compactions == 1) != compacts || errors.Is(err, errors.ErrUnsupported) == compacts {
			t.Errorf("%s: %d compactions, and the error %v", namespace, store.compactions, err)
		}
	}
}
