package sim

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A clock is what a node takes for the time of day.
type clock struct {
	mu    sync.Mutex
	skew  cluster.Clock
	since time.Time // when the skew was set
	usage cluster.Usage
}

func (c *clock) set(skew cluster.Clock) error {
	if skew.Monotonic {
		return fmt.Errorf("the simulation cannot skew monotonic clocks, because all nodes' timers share one virtual clock: %w", errors.ErrUnsupported)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.skew, c.since = skew, time.Now()
	return nil
}

func (c *clock) now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now().Round(0)
	c.usage.Total++
	if c.skew == (cluster.Clock{}) {
		return now
	}
	c.usage.Faulted++
	passed, offset := now.Sub(c.since), c.skew.Offset
	if c.skew.Strobe > 0 && passed/c.skew.Strobe%2 == 1 {
		offset = 0
	}
	return now.Add(offset + time.Duration(c.skew.Drift*float64(passed)))
}
