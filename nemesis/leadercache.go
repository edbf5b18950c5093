package nemesis

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// leaderRefresh is how long before a replayed step the leader is queried for the second time.
const leaderRefresh = 20 * time.Millisecond

// A leaderCache holds the result of the last leader query.
type leaderCache struct {
	query func(context.Context) (cluster.Node, error)

	mu      sync.Mutex
	leader  cluster.Node
	err     error
	expires time.Time
}

// askAhead makes the stage query the leader shortly before each fault starts or ends, until stop is
// called. The recorded times already include the original queries, so waiting for new ones would
// delay every step.
func (r replay) askAhead(ctx context.Context, stage *harness.Stage) (stop func()) {
	if stage.Leader == nil {
		return func() {}
	}
	timeout := max(leaderGlance, stage.LeaderTimeout)
	var times []time.Duration
	for _, f := range r {
		if f.moment == noMoment {
			times = append(times, min(f.begin, stage.Duration), min(f.end, stage.Duration))
		}
	}
	slices.Sort(times)
	cache, began := &leaderCache{query: stage.Leader}, time.Now()
	stage.Leader = cache.get
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	asking.Go(func() {
		for _, at := range slices.Compact(times) {
			step := began.Add(at)
			for _, lead := range []time.Duration{timeout, leaderRefresh} {
				select {
				case <-time.After(time.Until(step) - lead):
				case <-ctx.Done():
					return
				}
				if time.Now().Before(step) {
					cache.refresh(ctx, timeout, step.Add(leaderRefresh))
				}
			}
		}
	})
	return func() {
		cancel()
		asking.Wait()
	}
}

// refresh queries the leader. Until the query returns, get returns the previous result if that is
// still valid, and otherwise that the leader is unknown.
func (c *leaderCache) refresh(ctx context.Context, timeout time.Duration, expires time.Time) {
	c.mu.Lock()
	if !time.Now().Before(c.expires) {
		c.leader, c.err = "", context.DeadlineExceeded
	}
	c.expires = expires
	c.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	leader, err := c.query(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leader, c.err = leader, err
}

// get returns the cached result, or queries the leader if that has expired.
func (c *leaderCache) get(ctx context.Context) (cluster.Node, error) {
	c.mu.Lock()
	leader, valid, err := c.leader, time.Now().Before(c.expires), c.err
	c.mu.Unlock()
	if valid {
		return leader, err
	}
	return c.query(ctx)
}
