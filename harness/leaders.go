package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const (
	// quickLeaderTimeout limits a query whose answer is of use only if it comes at once.
	quickLeaderTimeout = 200 * time.Millisecond
	// firstLeaderTimeout limits the queries that measure how long one takes.
	firstLeaderTimeout = 10 * time.Second
)

// A Leadership is a node's claim to lead a shard.
type Leadership struct {
	Node cluster.Node
	// Shard names the part of the system that the node leads, such as a Raft group. It is empty if
	// the system has one leader.
	Shard string
	// Term decides between claims to the same shard: the highest one wins. It is zero if unknown.
	Term uint64
}

// A leaderQuery asks the target for its leaders, one call at a time.
type leaderQuery struct {
	run *run
	// slow is how long a query may need. It is zero if quickLeaderTimeout is enough.
	slow time.Duration
	// calling returns a channel that holds a value during a call. The channel is made on first use,
	// because waiting on one made outside the simulation would stop virtual time.
	calling func() chan struct{}

	mu       sync.Mutex
	last     []cluster.Node // the result of the last query
	shards   int            // the number of leaders in the first result
	complete []cluster.Node // the last result with at least that many
}

// newLeaderQuery returns nil if the system has no leader.
func newLeaderQuery(r *run) *leaderQuery {
	if r.Target.Leader == nil {
		return nil
	}
	calling := sync.OnceValue(func() chan struct{} { return make(chan struct{}, 1) })
	return &leaderQuery{run: r, slow: r.Timeouts.Leader, calling: calling}
}

// measure derives the timeout from how long a query takes on the healthy cluster. A slow first
// query is repeated, because it may have started a program or opened connections.
func (q *leaderQuery) measure(ctx context.Context) {
	const factor = 3
	var took time.Duration
	for range 2 {
		began := time.Now()
		if _, err := q.ask(ctx, firstLeaderTimeout, q.withPreferred); err != nil {
			return
		}
		if took = time.Since(began); factor*took <= quickLeaderTimeout {
			return
		}
	}
	q.slow = factor * took
}

// leader implements Stage.Leader.
func (q *leaderQuery) leader(ctx context.Context) (cluster.Node, error) {
	timeout := cmp.Or(q.run.Timeouts.Leader, max(q.slow, minLeaderTimeout))
	began := time.Now()
	leaders, err := q.ask(ctx, timeout, q.withPreferred)
	if err == nil {
		return leaders[0], nil
	}
	if time.Since(began) >= timeout {
		err = fmt.Errorf("%w; the query exceeded %s", err, q.run.describeTimeout("Leader", timeout))
	}
	return "", err
}

// poll returns the current leaders, or nil if the system does not name any promptly.
func (q *leaderQuery) poll(ctx context.Context) []cluster.Node {
	leaders, _ := q.ask(ctx, cmp.Or(q.slow, quickLeaderTimeout), q.all) // errors are normal during a fault
	return leaders
}

// latest returns the result of the last query.
func (q *leaderQuery) latest() []cluster.Node {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.last
}

// incumbents is like latest, but in a sharded system it includes the leaders that have not answered
// lately. Such a node may be restarting, and is not a new leader when it is back.
func (q *leaderQuery) incumbents() []cluster.Node {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.shards > 1 {
		return slices.Concat(q.last, q.complete)
	}
	return q.last
}

// all returns the nodes that claim to lead.
func (q *leaderQuery) all(ctx context.Context) ([]cluster.Node, error) {
	if q.run.Target.Leaders != nil {
		return q.run.Target.Leaders(ctx, q.run.cluster)
	}
	leader, err := q.run.Target.Leader(ctx, q.run.cluster)
	return []cluster.Node{leader}, err
}

// withPreferred is like all, with the result of Target.Leader first.
func (q *leaderQuery) withPreferred(ctx context.Context) ([]cluster.Node, error) {
	var others []cluster.Node
	var asking sync.WaitGroup
	if q.run.Target.Leaders != nil {
		asking.Go(func() {
			var err error
			defer q.run.guard("the target's Leaders", &err)
			others, err = q.all(ctx)
		})
	}
	leader, err := q.run.Target.Leader(ctx, q.run.cluster)
	asking.Wait()
	return append([]cluster.Node{leader}, slices.DeleteFunc(slices.Clone(others), func(node cluster.Node) bool { return node == leader })...), err
}

// ask returns at least one leader, or an error.
func (q *leaderQuery) ask(ctx context.Context, timeout time.Duration, query func(context.Context) ([]cluster.Node, error)) ([]cluster.Node, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	select {
	case q.calling() <- struct{}{}:
	case <-ctx.Done():
		return nil, errors.New("the previous call to the target's Leader has not returned")
	}
	leaders, err := within(ctx, q.run, "the target's Leader", func(ctx context.Context) ([]cluster.Node, error) {
		defer func() { <-q.calling() }()
		return query(ctx)
	})
	if err == nil && len(leaders) == 0 {
		err = errors.New("no node is the leader")
	}
	if err != nil {
		leaders = nil
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.last, q.shards = leaders, cmp.Or(q.shards, len(leaders))
	if len(leaders) >= q.shards {
		q.complete = leaders
	}
	return leaders, err
}
