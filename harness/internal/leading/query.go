package leading

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

const (
	// QuickTimeout limits a query whose answer is of use only if it comes at once.
	QuickTimeout = 200 * time.Millisecond
	// firstTimeout limits the queries that measure how long one takes.
	firstTimeout = 10 * time.Second
)

// A source finds out who leads. If aim is set, a fault may be aimed at the result. The source
// must call done when it no longer uses the system, which may be after it has returned.
type source func(ctx context.Context, aim bool, done func()) (reply, error)

type reply struct {
	claims    []pacing.Leadership
	preferred cluster.Node // to aim at; empty if any leader will do
}

// Config is what a [Query] needs, whatever its source. Its methods return one for each source.
type Config struct {
	Together func(a, b cluster.Node) bool // whether two nodes are in one group
	Limits   limits.Limits
	Rand     *rand.Rand // chooses among shards
}

// A Query is the trial's one way to find out who leads, whatever the source. It makes one call
// at a time.
type Query struct {
	Config
	source source
	// Slow is how long a query may need. It is zero if QuickTimeout is enough.
	Slow time.Duration
	// Healthy is the answer before any fault, if the system was asked then.
	Healthy []pacing.Leadership
	// Answered receives the result of each query, and how long that took. It returns the claims that are not known to be
	// outdated. It is set before the faults.
	Answered func(took time.Duration, claims []pacing.Leadership) []pacing.Leadership

	calling chan struct{} // holds a value during a call
	mu      sync.Mutex
	fetched *prefetched // nil once it has been used
}

// prefetched is the result of a query that was made for the next call of Leader.
type prefetched struct {
	leader cluster.Node
	err    error
	at     time.Time
}

// newQuery must be called in the trial's own time, because waiting on a channel that was made
// outside a simulation would stop virtual time.
func (c Config) newQuery(s source) *Query {
	return &Query{
		Config: c, source: s, Slow: c.Limits.Requested.Leader, calling: make(chan struct{}, 1),
		Answered: func(_ time.Duration, claims []pacing.Leadership) []pacing.Leadership { return claims },
	}
}

// Measure derives the timeout from how long a query takes on the healthy cluster, unless the user has
// set one. A slow first query is repeated, because it may have started a program or opened connections.
func (q *Query) Measure(ctx context.Context) {
	const factor = 3
	var took time.Duration
	for range 2 {
		began := time.Now()
		answer, err := q.ask(ctx, cmp.Or(q.Limits.Requested.Leader, firstTimeout), true)
		if err != nil {
			return
		}
		q.Healthy, took = answer.claims, time.Since(began)
		if factor*took <= QuickTimeout || q.Limits.Requested.Leader > 0 {
			return
		}
	}
	q.Slow = factor * took
}

// Leader implements Stage.Leader. Unless the source prefers a node, it chooses a shard at random, so
// that faults reach all of them.
func (q *Query) Leader(ctx context.Context) (cluster.Node, error) {
	q.mu.Lock()
	fetched := q.fetched
	q.fetched = nil
	q.mu.Unlock()
	if fetched != nil && time.Since(fetched.at) < pacing.Poll {
		return fetched.leader, fetched.err
	}
	timeout := cmp.Or(q.Limits.Requested.Leader, max(q.Slow, limits.MinLeader))
	began := time.Now()
	answer, err := q.ask(ctx, timeout, true)
	if err != nil {
		if time.Since(began) >= timeout {
			err = fmt.Errorf("%w; the query exceeded %s", err, q.Limits.Describe("Leader", timeout))
		}
		return "", err
	}
	if answer.preferred != "" {
		return answer.preferred, nil
	}
	claims := answer.claims
	q.mu.Lock()
	shard := claims[q.Rand.IntN(len(claims))].Shard
	q.mu.Unlock()
	return claims[slices.IndexFunc(claims, func(claim pacing.Leadership) bool { return claim.Shard == shard })].Node, nil
}

// All implements Stage.Leaders. Of the claims to one shard, only that of the highest term counts.
func (q *Query) All(ctx context.Context) (leaders []cluster.Node, err error) {
	answer, err := q.ask(ctx, cmp.Or(q.Limits.Requested.Leader, max(q.Slow, limits.MinLeader)), false)
	for _, claim := range answer.claims {
		newest := answer.claims[slices.IndexFunc(answer.claims, func(other pacing.Leadership) bool {
			return other.Shard == claim.Shard && q.Together(other.Node, claim.Node)
		})]
		if claim.Term == newest.Term {
			leaders = append(leaders, claim.Node)
		}
	}
	return leaders, err
}

// Prefetch makes a prompt query whose result also answers a call of leader that follows at once.
func (q *Query) Prefetch(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, max(q.Slow, QuickTimeout))
	defer cancel()
	leader, err := q.Leader(ctx)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.fetched = &prefetched{leader, err, time.Now()}
}

// Poll makes a query that only counts if the system answers promptly.
func (q *Query) Poll(ctx context.Context) {
	_, _ = q.ask(ctx, cmp.Or(q.Slow, QuickTimeout), false) // errors are normal during a fault
}

// ask returns at least one current claim, or an error.
func (q *Query) ask(ctx context.Context, timeout time.Duration, aim bool) (reply, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	select {
	case q.calling <- struct{}{}:
	case <-ctx.Done():
		return reply{}, errors.New("the previous call to the target's Leader has not returned")
	}
	began := time.Now()
	answer, err := q.source(ctx, aim, func() { <-q.calling })
	answer.claims = pacing.Current(answer.claims)
	if err != nil {
		answer = reply{}
	} else if len(answer.claims) == 0 {
		err = errors.New("no node is the leader")
	}
	all := answer.claims
	answer.claims = q.Answered(time.Since(began), all)
	isPreferred := func(claim pacing.Leadership) bool { return claim.Node == answer.preferred }
	if slices.ContainsFunc(all, isPreferred) && !slices.ContainsFunc(answer.claims, isPreferred) {
		answer.preferred = ""
	}
	return answer, err
}

// minLeaderPoll is the shortest pause between two queries for a new leader.
const minLeaderPoll = 50 * time.Millisecond

// PollWhile queries the leaders while that is wanted. The pause grows with the time spent and with
// the cost of a query.
func (q *Query) PollWhile(ctx context.Context, wanted func() bool) {
	began := time.Now()
	for pause := minLeaderPoll; concurrently.Sleep(ctx, pause) && wanted(); {
		asked := time.Now()
		q.Poll(ctx)
		pause = max(minLeaderPoll, time.Since(asked), time.Since(began)/20)
	}
}
