package commits

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// calmTimes remembers the results of calm, which reads all events, and changes only where one begins or ends.
type calmTimes struct {
	run     *history.Run
	changes []time.Duration
	known   map[stretch]calmSince
}

// A stretch is one of the changes, or the time between that and the one before.
type stretch struct {
	change int
	exact  bool
}

type calmSince struct {
	since time.Duration
	calm  bool
}

func newCalmTimes(run *history.Run) *calmTimes {
	c := &calmTimes{run: run, known: map[stretch]calmSince{}}
	for _, e := range run.Events {
		c.changes = append(c.changes, e.Time-e.Took, e.Time)
	}
	slices.Sort(c.changes)
	return c
}

// at is like calm.
func (c *calmTimes) at(moment time.Duration) (since time.Duration, isCalm bool) {
	var within stretch
	within.change, within.exact = slices.BinarySearch(c.changes, moment)
	result, found := c.known[within]
	if !found {
		result.since, result.calm = calm(c.run, moment)
		c.known[within] = result
	}
	return result.since, result.calm
}
