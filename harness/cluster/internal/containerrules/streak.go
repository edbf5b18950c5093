package containerrules

import (
	"cmp"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// startInterval is Docker's default interval during the start period.
const startInterval = 5 * time.Second

// A streak counts the failed health checks that Docker would have seen. Ours are more frequent, so that a trial starts
// sooner. Docker waits for an interval before the first and after the end of each, and ignores those of the start period.
type streak struct {
	check cluster.Check
	count int
	next  time.Duration // the latest time, since the service's start, at which Docker begins its next check
}

func newStreak(check cluster.Check) *streak {
	s := &streak{check: check, next: check.Interval}
	if check.StartPeriod > 0 {
		s.next = check.StartPeriod + max(check.Interval, startInterval)
	}
	return s
}

// add takes a failed attempt as the result of all checks that Docker would have begun by its start.
func (s *streak) add(start, end time.Duration) {
	length := min(end-start, cmp.Or(s.check.Timeout, checkTimeout))
	if start < s.check.StartPeriod { // One of Docker's may begin at the very end of that period.
		s.next = max(s.next, s.check.StartPeriod+length+s.check.Interval)
	}
	for s.count < s.check.Retries && s.next <= start {
		s.count++
		s.next += length + s.check.Interval
	}
}

// describeLimit says how long a service may stay unhealthy.
func describeLimit(check cluster.Check) string {
	if check.Retries > 0 {
		return plural.Count(check.Retries, "failed check")
	}
	return check.Patience.String()
}
