package sim

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A clock is a node's wall clock. It uses no locks, because the runtime reads it.
type clock struct {
	ahead               int64                // of virtual time, when it is right
	skew                atomic.Pointer[skew] // nil if the clock is right
	reads, faultedReads atomic.Int64
	shown, returned     atomic.Int64 // at the last call of readDistinct
}

// programsAhead moves the wall clocks of programs from 2000, when virtual time starts, to the start of 2026.
// Many servers derive IDs from the time since a later date of their own, and fail if that is negative.
const programsAhead = (1767225600 - 946684800) * int64(time.Second)

type skew struct {
	cluster.Clock
	since moment
}

func (c *clock) set(to cluster.Clock) error {
	switch {
	case to.Monotonic:
		return fmt.Errorf("the simulation cannot skew monotonic clocks, because all nodes' timers share one virtual clock: %w", errors.ErrUnsupported)
	case to == cluster.Clock{}:
		c.skew.Store(nil)
	default:
		c.skew.Store(&skew{to, now()})
	}
	return nil
}

// shows returns what the clock shows at a virtual time.
func (c *clock) shows(at moment) moment {
	s := c.skew.Load()
	if s == nil {
		return at + c.ahead
	}
	passed, offset := time.Duration(at-s.since), s.Offset
	if s.Strobe > 0 && passed/s.Strobe%2 == 1 {
		offset = 0
	}
	return at + c.ahead + int64(offset) + int64(s.Drift*float64(passed))
}

// read is like shows, and counts as a use of the clock.
func (c *clock) read(at moment) moment {
	return c.showAfter(at, 1)
}

// readDistinct is like read, but as on a real machine, each result is later than the one before, unless the
// clock was set back.
func (c *clock) readDistinct(at moment) moment {
	wall := c.read(at)
	if c.shown.Swap(wall) <= wall {
		wall = max(wall, c.returned.Load()+1)
	}
	c.returned.Store(wall)
	return wall
}

// showAfter is like shows, and counts that many uses of the clock.
func (c *clock) showAfter(at moment, reads int64) moment {
	c.reads.Add(reads)
	if c.skew.Load() != nil {
		c.faultedReads.Add(reads)
	}
	return c.shows(at)
}

func (c *clock) now() time.Time { return time.Unix(0, c.read(now())) }

func (c *clock) usage() worlds.Usage {
	return worlds.Usage{Total: c.reads.Load(), Faulted: c.faultedReads.Load()}
}
