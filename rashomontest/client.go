package rashomontest

import (
	"context"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/workloads"
)

// A Client talks to one node, and is used by one goroutine at a time. Its other methods decide what is tested.
// For a key-value store, they are:
//
//	Read(ctx context.Context, key string) (value int64, found bool, err error)
//	Write(ctx context.Context, key string, value int64) error
//	CompareAndSet(ctx context.Context, key string, old, new int64) (swapped bool, err error) // optional
//	CreateRegisterIfAbsent(ctx context.Context, key string, value int64) (created bool, err error) // optional
//	Delete(ctx context.Context, key string) error // optional
//
// Package [workloads] has the methods for sets, counters, queues, locks, logs, banks, IDs, transactions,
// ranges, watches and leases. With a [System.Model], a client needs only Close.
//
// A method must return when its context ends. It must not retry an update, because the system would then apply it
// twice. An error means that the outcome is unknown, which is always safe to say; see [Definite].
type Client = harness.Client

// Definite marks an error as one after which the operation has not taken effect and never will, such as a refused
// connection. It makes the check faster and stricter. A timeout is not definite.
func Definite(err error) error { return harness.Definite(err) }

// Corrupt returns the error for a successful reply that holds something that no client wrote, such as text in
// place of an integer. It fails the test with a corrupt read.
func Corrupt(reply string) error { return harness.Corrupt(reply) }

// readyKey is used by no workload.
const readyKey = "ready"

// ask makes a request that changes nothing, if the client has one. An open port would prove less.
func ask(ctx context.Context, client Client, key string) (err error) {
	switch c := client.(type) {
	case interface {
		Read(context.Context, string) (int64, bool, error)
	}:
		_, _, err = c.Read(ctx, key)
	case workloads.SetClient:
		_, err = c.Elements(ctx)
	case workloads.CounterClient:
		_, err = c.Value(ctx)
	case workloads.QueueClient:
		_, _, err = c.Dequeue(ctx, key)
	case workloads.LogClient:
		_, err = c.Entries(ctx, 0, 1)
	case workloads.IDClient:
		if isOwnCluster := key == readyKey; isOwnCluster { // Elsewhere it would use up one of the user's IDs.
			_, err = c.Generate(ctx)
		}
	case workloads.LockClient:
		_, err = c.Release(ctx, key)
	case interface {
		GetKey(context.Context, string) (kv.Result, error)
	}:
		_, err = c.GetKey(ctx, key)
	}
	return err
}
