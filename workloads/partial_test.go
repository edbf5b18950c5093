package workloads_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/workloads"
)

// A swapper acknowledges everything, but its only transaction is a conditional update of one key.
type swapper struct{ swaps int }

func (*swapper) GetKey(context.Context, string) (kv.Result, error)    { return kv.Result{}, nil }
func (*swapper) PutKey(context.Context, string, int64) (int64, error) { return 0, nil }
func (*swapper) Close() error                                         { return nil }

func (s *swapper) RunTxn(_ context.Context, txn kv.Txn) (kv.Result, error) {
	if len(txn.If) != 1 || len(txn.Then) != 1 || len(txn.Else) > 0 {
		return kv.Result{}, errors.ErrUnsupported
	}
	s.swaps++
	return kv.Result{}, nil
}

func oneWorker(index int) []harness.Worker {
	return []harness.Worker{{Of: 1, Rand: rand.New(rand.NewPCG(1, uint64(index)))}}
}

func TestRefusedTransactionsDoNotStopTheOthers(t *testing.T) {
	workload, client := &workloads.KV{}, &swapper{}
	generator := workload.Generators(oneWorker(0))[0]
	invoke, err := workload.Bind(client)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 2000 {
		if i == 1500 {
			client.swaps = 0
		}
		operation, _ := generator.Next(&harness.Turn{})
		_, _ = invoke(t.Context(), operation)
	}
	if client.swaps == 0 {
		t.Error("the workload has stopped making the transactions that the client supports")
	}
}

// A hunt's shortest warm-up is half a second, and its faults may then keep the cluster down.
func TestLeasesAreRenewedEarly(t *testing.T) {
	for i := range 10 {
		generator := new(workloads.Lease).Generators(oneWorker(i))[0]
		grant, _ := generator.Next(&harness.Turn{})
		grant.Outcome = history.OK
		if next, _ := generator.Next(&harness.Turn{Now: 400 * time.Millisecond, Previous: &grant}); next.Kind == kv.Renew {
			return
		}
	}
	t.Error("none of ten workers has renewed its lease after 400 ms")
}

func TestFailedGrantsAreNotRead(t *testing.T) {
	generator, turn := new(workloads.Lease).Generators(oneWorker(0))[0], harness.Turn{}
	reads := map[string]bool{}
	for ; turn.Now < 10*time.Second; turn.Now += 10 * time.Millisecond {
		o, _ := generator.Next(&turn)
		o.Outcome, o.Error, turn.At = history.Fail, "refused", 0
		if turn.Now == 0 {
			o.Outcome, o.Error = history.OK, ""
		}
		turn.Previous = &o
		if o.Kind == kv.Get {
			reads[o.Input.String()] = true
		}
	}
	if len(reads) != 1 {
		t.Errorf("%d keys were read, but only one was granted", len(reads))
	}
}

// Without a read, check-target could not see that a killed node is back.
func TestLeaseSamplesAreReadBack(t *testing.T) {
	if read, more := new(workloads.Lease).Final(oneWorker(0)[0]).Next(&harness.Turn{}); !more || read.Kind != kv.Get {
		t.Errorf("got %v, want a get", read)
	}
}
