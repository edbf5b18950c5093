package nemesis

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// leaderRefresh is how long before a replayed step the leader is queried for the second time.
const leaderRefresh = 20 * time.Millisecond

// A leaderCache queries the leader shortly before each of a list of steps.
type leaderCache struct {
	query   func(context.Context) (cluster.Node, error)
	timeout time.Duration // of a query
	began   time.Time
	steps   []time.Duration // since began, in order

	mu       sync.Mutex
	leader   cluster.Node
	err      error
	answered time.Time
}

// askAhead makes the stage query the leader shortly before each fault starts or ends, until stop is
// called. The recorded times already include the original queries, so waiting for new ones would
// delay every step.
func (r replay) askAhead(ctx context.Context, stage *harness.Stage) (stop func()) {
	if stage.Leader == nil {
		return func() {}
	}
	cache := &leaderCache{query: stage.Leader, timeout: max(leaderGlance, stage.LeaderTimeout), began: time.Now()}
	for _, f := range r {
		if f.moment == noMoment {
			cache.steps = append(cache.steps, min(f.begin, stage.Duration), min(f.end, stage.Duration))
		}
	}
	slices.Sort(cache.steps)
	stage.Leader = cache.get
	return concurrently.Start(ctx, cache.run)
}

// run makes the queries: an early one in case the system is slow, and a recent one.
func (c *leaderCache) run(ctx context.Context) {
	var last time.Time // when a query was started
	for _, at := range c.steps {
		step := c.began.Add(at)
		for _, lead := range []time.Duration{c.timeout, leaderRefresh} {
			if !last.Before(step.Add(-lead)) {
				continue
			}
			if !concurrently.Sleep(ctx, time.Until(step)-lead) {
				return
			}
			last = time.Now()
			asking, cancel := context.WithTimeout(ctx, c.timeout)
			leader, err := c.query(asking)
			cancel()
			c.mu.Lock()
			c.leader, c.err, c.answered = leader, err, time.Now()
			c.mu.Unlock()
		}
	}
}

// get returns the latest answer if a step is due, and queries the leader at any other time.
func (c *leaderCache) get(ctx context.Context) (cluster.Node, error) {
	now := time.Since(c.began)
	if i, _ := slices.BinarySearch(c.steps, now-leaderRefresh); i == len(c.steps) || c.steps[i] > now {
		return c.query(ctx)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.answered) > c.timeout+leaderRefresh {
		return "", context.DeadlineExceeded
	}
	return c.leader, c.err
}
