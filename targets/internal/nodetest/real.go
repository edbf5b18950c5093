package nodetest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// Installed puts a test that runs other programs in the full tier. It skips the test where a
// program is not in PATH, or a file not where its absolute path says.
func Installed(t *testing.T, programs []string) {
	t.Helper()
	for _, program := range programs {
		testtier.RealTime(t, "runs "+program)
		_, err := exec.LookPath(program)
		if filepath.IsAbs(program) {
			_, err = os.Stat(program) // a library
		}
		if err != nil {
			testtier.Missing(t, "world process: ", err)
		}
	}
}

// Conforms carries out every operation of every workload that the target's client
// supports, through every node, and compares the answers with what a system
// without faults must say. On a busy machine a leader may lose its office at any time, and an
// operation gets no answer; then all begins again, with what is there.
func (c *Cluster) Conforms(target harness.Target) {
	c.t.Helper()
	const rounds = 10
	for round := 1; ; round++ {
		all := conformance{Cluster: c, round: round, balances: []int64{workloads.BankBalance, workloads.BankBalance, workloads.BankBalance}}
		all.carryOut(target)
		switch {
		case all.unanswered == nil:
			return
		case round == rounds:
			c.t.Fatalf("in each of %d rounds something was not answered, such as %v", rounds, all.unanswered)
		}
		c.t.Log(all.unanswered)
		c.Eventually(func(ctx context.Context) error { return target.Ready(ctx, c) })
	}
}

// A conformance is what the system must hold by now, and through which node it is
// asked next.
type conformance struct {
	*Cluster
	round      int
	staleReads bool  // the target's claim expects them
	unanswered error // after which nobody knows what the system holds
	open       []harness.Client
	node       string
	added      []int64
	sum        int64
	balances   []int64
	given      []int64
	appended   []workloads.Entry
	number     int64 // of the last transaction
	listed     []int64
}

func (c *conformance) carryOut(target harness.Target) {
	c.t.Helper()
	c.staleReads = slices.Contains(target.Claim.Expect, string(anomaly.StaleRead))
	for _, node := range c.Nodes() {
		client, err := target.Open(c.t.Context(), c, node)
		if err != nil {
			c.t.Fatal(err)
		}
		defer client.Close()
		c.open = append(c.open, client)
	}
	if c.round > 1 {
		c.node = c.Nodes()[0]
		c.inherit(c.open[0])
	}
	for i, client := range c.open {
		if c.unanswered != nil {
			return
		}
		c.node = c.Nodes()[i]
		c.ask(client, i)
	}
}

// ask has the client of node i carry out all that it can.
func (c *conformance) ask(client harness.Client, i int) {
	c.t.Helper()
	number := int64(100*c.round + i) // which nobody has used
	if client, ok := client.(workloads.RegisterClient); ok {
		c.register(client)
	}
	if client, ok := client.(workloads.SetClient); ok {
		c.set(client, number)
	}
	if client, ok := client.(workloads.CounterClient); ok {
		c.counter(client, int64(i+1))
	}
	if client, ok := client.(workloads.QueueClient); ok {
		c.queue(client)
	}
	if client, ok := client.(workloads.LockClient); ok {
		c.lock(client, c.open[(i+1)%len(c.open)].(workloads.LockClient))
	}
	if client, ok := client.(workloads.BankClient); ok {
		c.bank(client)
	}
	if client, ok := client.(workloads.IDClient); ok {
		c.ids(client)
	}
	if client, ok := client.(workloads.LogClient); ok {
		c.log(client, number)
	}
	if client, ok := client.(workloads.CommitClient); ok {
		c.commit(client)
	}
	if client, ok := client.(workloads.TxnClient); ok {
		c.transact(client, number)
	}
}

// inherit learns what the rounds before have left of what there is only one of.
func (c *conformance) inherit(client harness.Client) {
	c.t.Helper()
	ctx := c.t.Context()
	var err error
	if client, ok := client.(workloads.SetClient); ok {
		c.added, err = client.Elements(ctx)
		slices.Sort(c.added)
		c.want("elements at first", nil, nil, nil, err)
	}
	if client, ok := client.(workloads.CounterClient); ok {
		c.sum, err = client.Value(ctx)
		c.want("value at first", nil, nil, nil, err)
	}
	if client, ok := client.(workloads.BankClient); ok {
		c.balances, err = again(func() ([]int64, error) { return client.Balances(ctx, len(c.balances)) })
		c.want("balances at first", nil, nil, nil, err)
	}
	if client, ok := client.(workloads.LogClient); ok {
		c.appended, err = client.Entries(ctx, 0, 1000)
		c.want("entries at first", nil, nil, nil, err)
	}
}

// want compares what an operation returned. An error that is no answer ends the round.
func (c *conformance) want(operation string, want, got any, wantErr, err error) {
	c.t.Helper()
	switch {
	case c.unanswered != nil:
	case err != nil && !errors.As(err, new(*workloads.Mismatch)):
		c.unanswered = fmt.Errorf("%s: %s: %w", c.node, operation, err)
	default:
		if diff := cmp.Diff(want, got) + cmp.Diff(wantErr, err); diff != "" {
			c.t.Errorf("%s: %s: %s", c.node, operation, diff)
		}
	}
}

// wantMismatch checks a compare-and-set that must not swap. A client whose reads may be stale cannot be sure of a
// mismatch, so it may report a definite failure instead.
func (c *conformance) wantMismatch(operation string, want *workloads.Mismatch, swapped bool, err error) {
	c.t.Helper()
	if c.staleReads && !swapped && harness.IsDefinite(err) {
		return
	}
	c.want(operation, false, swapped, want, err)
}

// key names what is of this node and round alone.
func (c *conformance) key(what string) string { return fmt.Sprintf("%s-%s-%d", what, c.node, c.round) }

func (c *conformance) register(client workloads.RegisterClient) {
	ctx, key := c.t.Context(), c.key("key")
	_, found, err := client.Read(ctx, key)
	c.want("read of nothing", false, found, nil, err)
	swapped, err := client.CompareAndSet(ctx, key, 1, 2)
	c.wantMismatch("swap of nothing", &workloads.Mismatch{}, swapped, err)
	c.want("write", nil, nil, nil, client.Write(ctx, key, 1))
	swapped, err = client.CompareAndSet(ctx, key, 1, 2)
	c.want("swap", true, swapped, nil, err)
	swapped, err = client.CompareAndSet(ctx, key, 1, 3)
	c.wantMismatch("swap of an old value", &workloads.Mismatch{Value: 2, Found: true}, swapped, err)
	value, found, err := client.Read(ctx, key)
	c.want("read", []any{int64(2), true}, []any{value, found}, nil, err)
}

func (c *conformance) set(client workloads.SetClient, element int64) {
	ctx := c.t.Context()
	c.want("add", nil, nil, nil, client.Add(ctx, element))
	c.added = append(c.added, element)
	elements, err := client.Elements(ctx)
	slices.Sort(elements)
	c.want("elements", c.added, elements, nil, err)
}

func (c *conformance) counter(client workloads.CounterClient, delta int64) {
	ctx := c.t.Context()
	c.sum += delta
	c.want("increment", nil, nil, nil, client.Increment(ctx, delta))
	value, err := client.Value(ctx)
	c.want("value", c.sum, value, nil, err)
}

func (c *conformance) queue(client workloads.QueueClient) {
	ctx, queue := c.t.Context(), c.key("queue")
	for _, element := range []int64{30, 7, 8} { // not in the order of numbers, nor of their text
		c.want("enqueue", nil, nil, nil, client.Enqueue(ctx, queue, element))
	}
	for _, next := range []int64{30, 7, 8, 0} {
		element, found, err := client.Dequeue(ctx, queue)
		c.want("dequeue", []any{next, next != 0}, []any{element, found}, nil, err)
	}
}

func (c *conformance) lock(client, other workloads.LockClient) {
	ctx, lock := c.t.Context(), c.key("lock")
	first, acquired, err := client.Acquire(ctx, lock)
	c.want("acquire", true, acquired, nil, err)
	_, acquired, err = other.Acquire(ctx, lock)
	c.want("acquire what is held", false, acquired, nil, err)
	released, err := client.Release(ctx, lock)
	c.want("release", true, released, nil, err)
	released, err = client.Release(ctx, lock)
	c.want("release again", false, released, nil, err)
	second, acquired, err := other.Acquire(ctx, lock)
	c.want("acquire what is free", true, acquired, nil, err)
	none := first == 0 && second == 0
	c.want(fmt.Sprintf("growing fencing tokens, %d and then %d", first, second), true, none || first < second, nil, nil)
}

func (c *conformance) bank(client workloads.BankClient) {
	ctx := c.t.Context()
	transferred, err := again(func() (bool, error) { return client.Transfer(ctx, 0, 1, 1) })
	c.want("transfer", true, transferred, nil, err)
	c.balances[0], c.balances[1] = c.balances[0]-1, c.balances[1]+1
	transferred, err = again(func() (bool, error) { return client.Transfer(ctx, 2, 0, 2*workloads.BankBalance) })
	c.want("transfer of too much", false, transferred, nil, err)
	got, err := again(func() ([]int64, error) { return client.Balances(ctx, len(c.balances)) })
	c.want("balances", c.balances, got, nil, err)
}

// again tries what was certainly not done some times more: accounts may still be locked by
// the transaction before.
func again[T any](try func() (T, error)) (value T, err error) {
	for range 20 {
		if value, err = try(); !harness.IsDefinite(err) {
			break
		}
	}
	return value, err
}

func (c *conformance) ids(client workloads.IDClient) {
	for range 3 {
		id, err := client.Generate(c.t.Context())
		c.want("generate", nil, nil, nil, err)
		c.want(fmt.Sprintf("generate %d again", id), false, slices.Contains(c.given, id), nil, nil)
		c.given = append(c.given, id)
	}
}

func (c *conformance) log(client workloads.LogClient, value int64) {
	ctx := c.t.Context()
	offset, err := client.Append(ctx, value)
	c.want("append", nil, nil, nil, err)
	if n := len(c.appended); n > 0 {
		c.want("offset after the last", c.appended[n-1].Offset+1, offset, nil, nil)
	}
	c.appended = append(c.appended, workloads.Entry{Offset: offset, Value: value})
	entries, err := client.Entries(ctx, 0, len(c.appended)+1)
	c.want("entries", c.appended, entries, nil, err)
	entries, err = client.Entries(ctx, offset, 1)
	c.want("entry", c.appended[len(c.appended)-1:], entries, nil, err)
	entries, err = client.Entries(ctx, offset+1, 1)
	c.want("entries behind the end", []workloads.Entry(nil), entries, nil, err)
}

func (c *conformance) transact(client workloads.TxnClient, value int64) {
	ctx, own, all := c.t.Context(), c.key("txn"), fmt.Sprint("txn-", c.round)
	c.listed = append(c.listed, value, -value)
	seen, err := again(func() ([][]int64, error) {
		return client.Transact(ctx, []workloads.MicroOp{
			{Does: workloads.AppendTo, Key: all, Value: value},
			{Does: workloads.ReadList, Key: "nothing"},
			{Does: workloads.AppendTo, Key: all, Value: -value},
			{Does: workloads.ReadList, Key: all},
			{Does: workloads.ReadRegister, Key: own},
			{Does: workloads.WriteRegister, Key: own, Value: value},
			{Does: workloads.ReadRegister, Key: own},
		})
	})
	c.want("transaction", [][]int64{nil, nil, nil, c.listed, nil, nil, {value}}, seen, nil, err)
	seen, err = again(func() ([][]int64, error) {
		return client.Transact(ctx, []workloads.MicroOp{{Does: workloads.ReadRegister, Key: own}, {Does: workloads.ReadList, Key: all}})
	})
	c.want("transaction that reads", [][]int64{{value}, c.listed}, seen, nil, err)
}
