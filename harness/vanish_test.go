package harness_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/speed"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// The test binary is also a node, of the store that vanishes.
func TestMain(m *testing.M) {
	harness.NodeMain([]harness.System{{Name: "vanishing", Target: func(how string) (harness.Target, error) { return vanishingTarget(how), nil }}})
	speed.Up()
	os.Exit(m.Run())
}

// A vanishing store keeps everything in the memory of n1, which the other nodes ask,
// and serves nothing more once n1 has been restarted: as a stream that was not
// replicated. It is correct until then.
type vanishing struct {
	mu       sync.Mutex
	gone     bool
	values   map[string]int64   // of registers and counters, holders of locks
	lists    map[string][]int64 // sets and queues
	balances [16]int64
	last     int64 // id, or fencing token
}

// A request asks for an operation of any workload.
type request struct {
	Op, Key     string
	Of          []int64
	Transaction []workloads.MicroOp
}

type response struct {
	Values []int64
	Seen   [][]int64 // by each step of a transaction
	OK     bool
	Error  string
}

// How nodes of the store differ: they ask n1, or each has a store of its own, or that and a panic
// whenever it is started again.
const shared, apart, panicking = "", "apart", "panicking"

// vanishingNode returns a node of the store.
func vanishingNode(how string) func(context.Context, cluster.Env) error {
	return func(ctx context.Context, e cluster.Env) error {
		v := &vanishing{values: map[string]int64{}, lists: map[string][]int64{}}
		for i := range v.balances {
			v.balances[i] = workloads.BankBalance
		}
		answer := v.answer
		if how == shared && e.Place.Node != "n1" {
			answer = func(r request) response { return relay(ctx, e, r) }
		} else if file, err := e.Disk.Open("started", os.O_RDONLY); err == nil {
			file.Close()
			if v.gone = true; how == panicking {
				panic("the log is corrupt")
			}
		} else if file, err := e.Disk.Open("started", os.O_RDWR|os.O_CREATE); err != nil {
			return err
		} else {
			file.Close()
		}
		listener, err := e.Network.Listen(e.Place.Listen)
		if err != nil {
			return err
		}
		return serve(ctx, listener, answer)
	}
}

// serve answers requests until ctx ends.
func serve(ctx context.Context, listener net.Listener, answer func(request) response) error {
	defer context.AfterFunc(ctx, func() { listener.Close() })()
	var connections sync.WaitGroup
	defer connections.Wait()
	for {
		connection, err := listener.Accept()
		if err != nil {
			return err
		}
		connections.Go(func() {
			defer connection.Close()
			defer context.AfterFunc(ctx, func() { connection.Close() })()
			from, to := json.NewDecoder(connection), json.NewEncoder(connection)
			for {
				var r request
				if from.Decode(&r) != nil || to.Encode(answer(r)) != nil {
					return
				}
			}
		})
	}
}

// relay has n1 answer.
func relay(ctx context.Context, e cluster.Env, r request) response {
	connection, err := e.Network.Dial(ctx, e.Place.Peers["n1"])
	if err != nil {
		return response{Error: err.Error()}
	}
	defer connection.Close()
	_ = connection.SetDeadline(time.Now().Add(time.Second))
	var answer response
	if err := json.NewEncoder(connection).Encode(r); err != nil {
		return response{Error: err.Error()}
	}
	if err := json.NewDecoder(connection).Decode(&answer); err != nil {
		return response{Error: err.Error()}
	}
	return answer
}

func (v *vanishing) answer(r request) response {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.gone {
		return response{Error: "stream not found"}
	}
	value, found := v.values[r.Key]
	switch r.Op {
	case "read":
		return response{OK: found, Values: []int64{value}}
	case "write":
		v.values[r.Key] = r.Of[0]
	case "cas":
		if !found || value != r.Of[0] {
			return response{}
		}
		v.values[r.Key] = r.Of[1]
	case "increment":
		v.values[r.Key] += r.Of[0]
	case "add":
		v.lists[r.Key] = append(v.lists[r.Key], r.Of[0])
	case "append":
		v.lists[r.Key] = append(v.lists[r.Key], r.Of[0])
		return response{OK: true, Values: []int64{int64(len(v.lists[r.Key]) - 1)}}
	case "all":
		return response{OK: true, Values: slices.Clone(v.lists[r.Key])}
	case "take":
		if len(v.lists[r.Key]) == 0 {
			return response{}
		}
		first := v.lists[r.Key][0]
		v.lists[r.Key] = v.lists[r.Key][1:]
		return response{OK: true, Values: []int64{first}}
	case "transfer":
		if v.balances[r.Of[0]] < r.Of[2] {
			return response{}
		}
		v.balances[r.Of[0]] -= r.Of[2]
		v.balances[r.Of[1]] += r.Of[2]
	case "balances":
		return response{OK: true, Values: slices.Clone(v.balances[:r.Of[0]])}
	case "acquire":
		if found {
			return response{}
		}
		v.last++
		v.values[r.Key] = v.last
		return response{OK: true, Values: []int64{v.last}}
	case "release":
		delete(v.values, r.Key)
		return response{OK: found}
	case "generate":
		v.last++
		return response{OK: true, Values: []int64{v.last}}
	case "transact":
		return response{OK: true, Seen: v.transact(r.Transaction)}
	}
	return response{OK: true}
}

func (v *vanishing) transact(transaction []workloads.MicroOp) (seen [][]int64) {
	for _, step := range transaction {
		var saw []int64
		switch step.Does {
		case workloads.ReadList:
			saw = v.lists[step.Key]
		case workloads.AppendTo:
			v.lists[step.Key] = append(v.lists[step.Key], step.Value)
		case workloads.ReadRegister:
			if value, found := v.values[step.Key]; found {
				saw = []int64{value}
			}
		case workloads.WriteRegister:
			v.values[step.Key] = step.Value
		}
		seen = append(seen, saw)
	}
	return seen
}

// A vanishingClient asks one node.
type vanishingClient struct {
	node       cluster.Node
	connection net.Conn
	to         *json.Encoder
	from       *json.Decoder
}

func (c *vanishingClient) Close() error { return c.connection.Close() }

func (c *vanishingClient) ask(ctx context.Context, op, key string, of ...int64) (response, error) {
	return c.send(ctx, request{Op: op, Key: key, Of: of})
}

func (c *vanishingClient) send(ctx context.Context, r request) (response, error) {
	deadline, _ := ctx.Deadline()
	_ = c.connection.SetDeadline(deadline)
	var answer response
	if err := c.to.Encode(r); err != nil {
		return answer, err
	}
	if err := c.from.Decode(&answer); err != nil {
		return answer, err
	}
	if answer.Error != "" {
		return answer, errors.New(answer.Error)
	}
	return answer, nil
}

// done is for operations that answer yes or no, first for those with one value.
func (c *vanishingClient) done(ctx context.Context, op, key string, of ...int64) (bool, error) {
	answer, err := c.ask(ctx, op, key, of...)
	return answer.OK, err
}

func (c *vanishingClient) first(ctx context.Context, op, key string, of ...int64) (int64, bool, error) {
	answer, err := c.ask(ctx, op, key, of...)
	if err != nil || len(answer.Values) == 0 {
		return 0, answer.OK, err
	}
	return answer.Values[0], answer.OK, nil
}

func (c *vanishingClient) Read(ctx context.Context, key string) (int64, bool, error) {
	return c.first(ctx, "read", key)
}

func (c *vanishingClient) Write(ctx context.Context, key string, value int64) error {
	_, err := c.done(ctx, "write", key, value)
	return err
}

func (c *vanishingClient) CompareAndSet(ctx context.Context, key string, old, new int64) (bool, error) {
	return c.done(ctx, "cas", key, old, new)
}

func (c *vanishingClient) Add(ctx context.Context, element int64) error {
	_, err := c.done(ctx, "add", "set", element)
	return err
}

func (c *vanishingClient) Elements(ctx context.Context) ([]int64, error) {
	answer, err := c.ask(ctx, "all", "set")
	return answer.Values, err
}

func (c *vanishingClient) Append(ctx context.Context, value int64) (int64, error) {
	offset, _, err := c.first(ctx, "append", "log", value)
	return offset, err
}

func (c *vanishingClient) Entries(ctx context.Context, from int64, most int) (entries []workloads.Entry, err error) {
	answer, err := c.ask(ctx, "all", "log")
	for offset := from; offset < min(from+int64(most), int64(len(answer.Values))); offset++ {
		entries = append(entries, workloads.Entry{Offset: offset, Value: answer.Values[offset]})
	}
	return entries, err
}

func (c *vanishingClient) Increment(ctx context.Context, delta int64) error {
	_, err := c.done(ctx, "increment", "counter", delta)
	return err
}

func (c *vanishingClient) Value(ctx context.Context) (int64, error) {
	value, _, err := c.first(ctx, "read", "counter")
	return value, err
}

func (c *vanishingClient) Enqueue(ctx context.Context, queue string, element int64) error {
	_, err := c.done(ctx, "add", queue, element)
	return err
}

func (c *vanishingClient) Dequeue(ctx context.Context, queue string) (int64, bool, error) {
	return c.first(ctx, "take", queue)
}

func (c *vanishingClient) Acquire(ctx context.Context, lock string) (int64, bool, error) {
	return c.first(ctx, "acquire", lock)
}

func (c *vanishingClient) Release(ctx context.Context, lock string) (bool, error) {
	return c.done(ctx, "release", lock)
}

func (c *vanishingClient) Transfer(ctx context.Context, from, to int, amount int64) (bool, error) {
	return c.done(ctx, "transfer", "", int64(from), int64(to), amount)
}

func (c *vanishingClient) Balances(ctx context.Context, accounts int) ([]int64, error) {
	answer, err := c.ask(ctx, "balances", "", int64(accounts))
	return answer.Values, err
}

func (c *vanishingClient) Generate(ctx context.Context) (int64, error) {
	id, _, err := c.first(ctx, "generate", "")
	return id, err
}

func (c *vanishingClient) Commit(ctx context.Context, batch string, number int64, participants, refusing []int) (bool, error) {
	decision := number
	if len(refusing) > 0 {
		decision = -number
	}
	for _, participant := range participants {
		if _, err := c.done(ctx, "add", fmt.Sprint(batch, "/n", participant), decision); err != nil {
			return false, err
		}
	}
	return len(refusing) == 0, nil
}

func (c *vanishingClient) Decisions(ctx context.Context, batch string) ([]workloads.Decision, error) {
	answer, err := c.ask(ctx, "all", batch+"/"+c.node)
	var decisions []workloads.Decision
	for _, decision := range answer.Values {
		decisions = append(decisions, workloads.Decision{Transaction: max(decision, -decision), Decided: true, Committed: decision > 0})
	}
	return decisions, err
}

func (c *vanishingClient) Transact(ctx context.Context, transaction []workloads.MicroOp) ([][]int64, error) {
	answer, err := c.send(ctx, request{Op: "transact", Transaction: transaction})
	return answer.Seen, err
}

func vanishingTarget(how string) harness.Target {
	open := func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
		connection, err := c.Dial(ctx, c.Address(node))
		if err != nil {
			return nil, err
		}
		return &vanishingClient{node, connection, json.NewEncoder(connection), json.NewDecoder(connection)}, nil
	}
	return harness.Target{
		Name: "vanishing", Options: how, World: process.World(), Claim: history.Claim{CAP: "CP"},
		Program: func(cluster.Place) cluster.Program { return cluster.Program{Run: vanishingNode(how)} },
		Open:    open,
		Ready: func(ctx context.Context, c cluster.Cluster) error {
			for _, node := range c.Nodes() {
				client, err := open(ctx, c, node)
				if err != nil {
					return err
				}
				_, err = client.(*vanishingClient).Value(ctx)
				client.Close()
				if err != nil {
					return err
				}
			}
			return nil
		},
	}
}

// A store that is gone for good after a restart passes in no workload, whatever it
// answered before.
func TestAStoreThatVanishes(t *testing.T) {
	testtier.Full(t, "simulates a trial of each workload")
	for _, workload := range workloads.All() {
		run, result, err := harness.Run(t.Context(), harness.Trial{
			Target: vanishingTarget(shared), World: sim.World(), Workload: workload, Nemesis: nemesis.Kills("all"), Nodes: 3, Rate: 100, Seed: 1,
			Quiet: 500 * time.Millisecond, Duration: 1500 * time.Millisecond, Recovery: 500 * time.Millisecond, Dir: t.TempDir(),
		})
		if err != nil {
			t.Errorf("%s: %v", workload.Name(), err)
			continue
		}
		if result.AsClaimed == checker.AsClaimed {
			t.Errorf("%s: %s, %s, although the store is gone", workload.Name(), result.Verdict, result.AsClaimed)
		}
		answered := slices.ContainsFunc(run.History.Operations, func(o history.Operation) bool { return o.Outcome == history.OK })
		unserved := slices.ContainsFunc(run.Events, func(e history.Event) bool {
			return e.Type == history.Unserved && e.Reason == "" && len(e.Nodes) == 3
		})
		if !answered || !unserved {
			t.Errorf("%s: answered before: %v; recorded that nothing is served: %v", workload.Name(), answered, unserved)
		}
	}
}

// A partition between nodes that do not meet at the addresses where links are cut
// tests nothing, and is no pass.
func TestPartitionThatHitsNothing(t *testing.T) {
	testtier.RealTime(t, "runs a trial among processes")
	target := vanishingTarget(apart)
	open := target.Open
	target.Open = func(ctx context.Context, c cluster.Cluster, _ cluster.Node) (harness.Client, error) {
		return open(ctx, c, "n1") // whom all clients ask, so that the store is correct
	}
	_, result, err := harness.Run(t.Context(), harness.Trial{
		Target: target, Workload: workloads.Register{}, Nemesis: nemesis.Partitions("one"), Nodes: 3, Rate: 100, Seed: 1, Dir: t.TempDir(),
		Quiet: 500 * time.Millisecond, Duration: 2 * time.Second, Recovery: 500 * time.Millisecond,
	})
	if err != nil || result.AsClaimed != checker.Undecided || !strings.Contains(result.Vacuous, "The partition faults could not reach the system: no traffic crossed the links between nodes. Make nodes dial and advertise only Place.Peers") {
		t.Errorf("%s, %s: %q (error %v)", result.Verdict, result.AsClaimed, result.Vacuous, err)
	}
}
