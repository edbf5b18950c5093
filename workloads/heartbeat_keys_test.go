package workloads

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

func TestHeartbeatKnowsTheKeysOfAnOperation(t *testing.T) {
	step := func(kind history.Kind, key string) kv.Step { return kv.Step{Kind: kind, Query: kv.Query{Key: key}} }
	branches := kvop.Request{
		Step: kv.Step{Kind: kv.Transact},
		Txn:  &kv.Txn{Then: []kv.Step{step(kv.Get, "a"), step(kv.Put, "b")}, Else: []kv.Step{step(kv.Delete, "c")}},
	}
	for _, test := range []struct {
		workload  any
		operation history.Operation
		want      []capability.Change
	}{
		{&KV{}, branches.Operation(kvNamespace), []capability.Change{{Key: "b"}, {Key: "c", Removes: true}}},
		{&Transactions{}, transact([]MicroOp{{Does: ReadList, Key: "a"}, {Does: AppendTo, Key: "b", Value: 1}}), []capability.Change{{Key: "b"}}},
	} {
		keys := capability.HeartbeatOf(test.workload).Keys
		if got := keys.Changes(&test.operation); !slices.Equal(got, test.want) {
			t.Errorf("%T: got %v, want %v", test.workload, got, test.want)
		}
		if read := keys.Read("b"); len(keys.Changes(&read)) > 0 {
			t.Errorf("%T: %v is no read", test.workload, read)
		}
	}
}
