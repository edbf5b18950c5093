package harness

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
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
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

// A leaderSource finds out who leads. If aim is set, a fault may be aimed at the result. The source
// must call done when it no longer uses the system, which may be after it has returned.
type leaderSource func(ctx context.Context, aim bool, done func()) (leaderAnswer, error)

type leaderAnswer struct {
	claims    []pacing.Leadership
	preferred cluster.Node // to aim at; empty if any leader will do
}

// A leaderQuery is the trial's one way to find out who leads, whatever the source. It makes one call
// at a time.
type leaderQuery struct {
	source   leaderSource
	together func(a, b cluster.Node) bool // whether two nodes are in one group
	// timeout is the user's limit for a query, or zero, and describe names a limit in messages.
	timeout  time.Duration
	describe func(time.Duration) string
	// slow is how long a query may need. It is zero if quickLeaderTimeout is enough.
	slow time.Duration
	// healthy is the answer before any fault, if the system was asked then.
	healthy []pacing.Leadership
	// answered receives the result of each query, and how long that took. It returns the claims that are not known to be
	// outdated. It is set before the faults.
	answered func(took time.Duration, claims []pacing.Leadership) []pacing.Leadership

	calling chan struct{} // holds a value during a call
	mu      sync.Mutex
	rand    *rand.Rand  // chooses among shards
	fetched *prefetched // nil once it has been used
}

// prefetched is the result of a query that was made for the next call of leader.
type prefetched struct {
	leader cluster.Node
	err    error
	at     time.Time
}

// newLeaderQuery must be called in the trial's own time, because waiting on a channel that was made
// outside a simulation would stop virtual time.
func newLeaderQuery(t *trialPlan, source leaderSource) *leaderQuery {
	return &leaderQuery{
		source: source, together: t.layout.Together, timeout: t.Timeouts.Leader, slow: t.Timeouts.Leader,
		describe: func(limit time.Duration) string { return t.describeTimeout("Leader", limit) },
		answered: func(_ time.Duration, claims []pacing.Leadership) []pacing.Leadership { return claims },
		calling:  make(chan struct{}, 1), rand: random(t.Seed, MaxConcurrency+1),
	}
}

// measure derives the timeout from how long a query takes on the healthy cluster, unless the user has
// set one. A slow first query is repeated, because it may have started a program or opened connections.
func (q *leaderQuery) measure(ctx context.Context) {
	const factor = 3
	var took time.Duration
	for range 2 {
		began := time.Now()
		answer, err := q.ask(ctx, cmp.Or(q.timeout, firstLeaderTimeout), true)
		if err != nil {
			return
		}
		q.healthy, took = answer.claims, time.Since(began)
		if factor*took <= quickLeaderTimeout || q.timeout > 0 {
			return
		}
	}
	q.slow = factor * took
}

// leader implements Stage.Leader. Unless the source prefers a node, it chooses a shard at random, so
// that faults reach all of them.
func (q *leaderQuery) leader(ctx context.Context) (cluster.Node, error) {
	q.mu.Lock()
	fetched := q.fetched
	q.fetched = nil
	q.mu.Unlock()
	if fetched != nil && time.Since(fetched.at) < pacing.Poll {
		return fetched.leader, fetched.err
	}
	timeout := cmp.Or(q.timeout, max(q.slow, minLeaderTimeout))
	began := time.Now()
	answer, err := q.ask(ctx, timeout, true)
	if err != nil {
		if time.Since(began) >= timeout {
			err = fmt.Errorf("%w; the query exceeded %s", err, q.describe(timeout))
		}
		return "", err
	}
	if answer.preferred != "" {
		return answer.preferred, nil
	}
	claims := answer.claims
	q.mu.Lock()
	shard := claims[q.rand.IntN(len(claims))].Shard
	q.mu.Unlock()
	return claims[slices.IndexFunc(claims, func(claim pacing.Leadership) bool { return claim.Shard == shard })].Node, nil
}

// all implements Stage.Leaders. Of the claims to one shard, only that of the highest term counts.
func (q *leaderQuery) all(ctx context.Context) (leaders []cluster.Node, err error) {
	answer, err := q.ask(ctx, cmp.Or(q.timeout, max(q.slow, minLeaderTimeout)), false)
	for _, claim := range answer.claims {
		newest := answer.claims[slices.IndexFunc(answer.claims, func(other pacing.Leadership) bool {
			return other.Shard == claim.Shard && q.together(other.Node, claim.Node)
		})]
		if claim.Term == newest.Term {
			leaders = append(leaders, claim.Node)
		}
	}
	return leaders, err
}

// prefetch makes a prompt query whose result also answers a call of leader that follows at once.
func (q *leaderQuery) prefetch(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, max(q.slow, quickLeaderTimeout))
	defer cancel()
	leader, err := q.leader(ctx)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.fetched = &prefetched{leader, err, time.Now()}
}

// poll makes a query that only counts if the system answers promptly.
func (q *leaderQuery) poll(ctx context.Context) {
	_, _ = q.ask(ctx, cmp.Or(q.slow, quickLeaderTimeout), false) // errors are normal during a fault
}

// ask returns at least one current claim, or an error.
func (q *leaderQuery) ask(ctx context.Context, timeout time.Duration, aim bool) (leaderAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	select {
	case q.calling <- struct{}{}:
	case <-ctx.Done():
		return leaderAnswer{}, errors.New("the previous call to the target's Leader has not returned")
	}
	began := time.Now()
	answer, err := q.source(ctx, aim, func() { <-q.calling })
	answer.claims = pacing.Current(answer.claims)
	if err != nil {
		answer = leaderAnswer{}
	} else if len(answer.claims) == 0 {
		err = errors.New("no node is the leader")
	}
	all := answer.claims
	answer.claims = q.answered(time.Since(began), all)
	isPreferred := func(claim pacing.Leadership) bool { return claim.Node == answer.preferred }
	if slices.ContainsFunc(all, isPreferred) && !slices.ContainsFunc(answer.claims, isPreferred) {
		answer.preferred = ""
	}
	return answer, err
}
