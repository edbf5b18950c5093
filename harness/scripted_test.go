package harness_test

import (
	"context"
	"hash/fnv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

const shards = 4

// A trouble is a time in which the scripted store fails requests or lets a replica fall behind.
type trouble struct {
	from, length time.Duration
	node         cluster.Node // all if empty
	shard        int          // from 1; all if 0
	kind         troubleKind
	only         string // "reads" or "updates"; both if empty
}

type troubleKind string

const (
	refuses troubleKind = "refuses"
	drops   troubleKind = "drops"  // requests hang until they time out
	queues  troubleKind = "queues" // requests hang until the trouble ends
	stalls  troubleKind = "stalls" // the replica applies nothing
	delays  troubleKind = "delays" // the replica applies everything after the trouble's length, for the whole trial
)

func shardOf(key string) int {
	hash := fnv.New32a()
	hash.Write([]byte(key))
	return 1 + int(hash.Sum32()>>8%shards)
}

func (t trouble) hits(node cluster.Node, key string) bool {
	return (t.node == "" || t.node == node) && (t.shard == 0 || t.shard == shardOf(key))
}

// A scriptedStore keeps every update with its time, so that its true lag and outages are those of its script.
type scriptedStore struct {
	script []trouble
	began  time.Time
	// primary, if set, is the only node that accepts updates.
	primary cluster.Node

	mu           sync.Mutex
	updates      map[string][]scriptedUpdate
	open, atMost int // clients
}

type scriptedUpdate struct {
	at    time.Duration
	value int64
}

// run runs a trial of three nodes that lasts until after the script.
func (s *scriptedStore) run(t *testing.T, workload harness.Workload, change func(*harness.Trial)) (recorded *history.Run, result checker.Result) {
	t.Helper()
	trial := harness.Trial{Workload: workload, Nodes: 3, Duration: time.Second, Recovery: time.Second, Seed: 1, Dir: t.TempDir()}
	for _, one := range s.script {
		trial.Duration = max(trial.Duration, one.from+one.length)
	}
	trial.Target = harness.Target{
		Name: "scripted", World: memoryWorld{}, Program: func(cluster.Place) cluster.Program { return cluster.Program{} },
		Open: func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.open++
			s.atMost = max(s.atMost, s.open)
			return scriptedClient{s, node}, nil
		},
	}
	if change != nil {
		change(&trial)
	}
	synctest.Test(t, func(t *testing.T) {
		var err error
		s.began, s.updates = time.Now(), map[string][]scriptedUpdate{}
		if recorded, result, err = harness.Run(t.Context(), trial); err != nil {
			t.Fatal(err)
		}
	})
	return recorded, result
}

type scriptedClient struct {
	*scriptedStore
	node cluster.Node
}

func (c scriptedClient) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open--
	return nil
}

func (c scriptedClient) admit(ctx context.Context, class, key string) error {
	time.Sleep(latency)
	for _, t := range c.script {
		left := t.from + t.length - time.Since(c.began)
		if !t.hits(c.node, key) || left <= 0 || left > t.length || t.only != "" && t.only != class {
			continue
		}
		switch t.kind {
		case refuses:
			return errRejected
		case drops:
			<-ctx.Done()
			return ctx.Err()
		case queues:
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(left):
			}
		}
	}
	return nil
}

// update returns how many updates the key had before.
func (c scriptedClient) update(ctx context.Context, key string, value int64) (int64, error) {
	if c.primary != "" && c.node != c.primary {
		return 0, errRejected
	}
	if err := c.admit(ctx, "updates", key); err != nil {
		return 0, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.updates[key] = append(c.updates[key], scriptedUpdate{time.Since(c.began), value})
	return int64(len(c.updates[key]) - 1), nil
}

// applied returns the updates of a key that the client's replica has.
func (c scriptedClient) applied(ctx context.Context, key string) ([]scriptedUpdate, error) {
	if err := c.admit(ctx, "reads", key); err != nil {
		return nil, err
	}
	now := time.Since(c.began)
	until := now
	for _, t := range c.script {
		switch {
		case !t.hits(c.node, key):
		case t.kind == delays:
			until = now - t.length
		case t.kind == stalls && t.from <= now && now < t.from+t.length:
			until = t.from
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	all := c.updates[key]
	for len(all) > 0 && all[len(all)-1].at > until {
		all = all[:len(all)-1]
	}
	return all, nil
}

func (c scriptedClient) values(ctx context.Context, key string) (values []int64, err error) {
	all, err := c.applied(ctx, key)
	for _, u := range all {
		values = append(values, u.value)
	}
	return values, err
}

func (c scriptedClient) Read(ctx context.Context, key string) (int64, bool, error) {
	all, err := c.applied(ctx, key)
	if len(all) == 0 {
		return 0, false, err
	}
	return all[len(all)-1].value, true, nil
}

func (c scriptedClient) Write(ctx context.Context, key string, value int64) error {
	_, err := c.update(ctx, key, value)
	return err
}

func (c scriptedClient) Add(ctx context.Context, element int64) error {
	return c.Write(ctx, "", element)
}

func (c scriptedClient) Elements(ctx context.Context) ([]int64, error) { return c.values(ctx, "") }

func (c scriptedClient) Increment(ctx context.Context, delta int64) error {
	return c.Write(ctx, "", delta)
}

func (c scriptedClient) Value(ctx context.Context) (int64, error) {
	all, err := c.applied(ctx, "")
	return int64(len(all)), err
}

func (c scriptedClient) Append(ctx context.Context, value int64) (int64, error) {
	return c.update(ctx, "", value)
}

func (c scriptedClient) Entries(ctx context.Context, from int64, most int) (entries []workloads.Entry, err error) {
	all, err := c.applied(ctx, "")
	for offset := from; offset < int64(len(all)) && len(entries) < most; offset++ {
		entries = append(entries, workloads.Entry{Offset: offset, Value: all[offset].value})
	}
	return entries, err
}

// Transact runs the steps one by one, without isolation.
func (c scriptedClient) Transact(ctx context.Context, steps []workloads.MicroOp) (seen [][]int64, err error) {
	seen = make([][]int64, len(steps))
	for i, step := range steps {
		if step.Does == workloads.AppendTo {
			err = c.Write(ctx, step.Key, step.Value)
		} else {
			seen[i], err = c.values(ctx, step.Key)
		}
		if err != nil {
			return nil, err
		}
	}
	return seen, nil
}
