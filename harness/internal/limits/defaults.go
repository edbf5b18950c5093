package limits

import (
	"cmp"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/failover"
)

const (
	// DefaultRecovery is the least default limit for recovery, and MinLeader that for a query for the leader.
	DefaultRecovery = time.Minute
	MinLeader       = 500 * time.Millisecond
	// MaxFinal is the longest limit for one round of final operations.
	MaxFinal = 10 * time.Minute

	// StartupFactor scales the measured start time to a limit for recovery or a membership change.
	StartupFactor = 2
	// RecoveryAttempts is how many client timeouts fit into the default limit for recovery. A system may drop the
	// requests that reach it before it has recovered.
	RecoveryAttempts = 3
)

const (
	defaultStart      = 3 * time.Minute
	defaultMembership = 20 * time.Second
	minProbe          = 2 * time.Second
	minFinal          = 60 * time.Second

	// longestHealthCheck is how much each retry of a health check may add to the start timeout, besides its interval.
	longestHealthCheck = 10 * time.Second
	// maxTimedRetries keeps a number that means "forever" from overflowing.
	maxTimedRetries = 10_000
)

// WithClient returns the limits that go with a client timeout.
func (l Limits) WithClient(timeout time.Duration) Limits {
	const callsInFinalReads = 60 // A client timeout above one second lengthens the final operations.
	l.Client = timeout
	l.Final = min(max(minFinal, callsInFinalReads*timeout), MaxFinal)
	return l
}

// Failover is how long a paced schedule waits at a time.
func (l Limits) Failover() time.Duration {
	return cmp.Or(l.Requested.Failover, failover.DefaultTimeout)
}

// DefaultStart returns how long a cluster with these services may take to start, unless the user has set that.
func DefaultStart(services cluster.Services) time.Duration {
	return max(defaultStart, healthCheckTime(services))
}

// healthCheckTime returns how long the health checks allow the services to start: the
// longest sum along a chain of dependencies.
func healthCheckTime(services cluster.Services) time.Duration {
	chain := map[string]time.Duration{}
	var visit func(name string) time.Duration
	visit = func(name string) time.Duration {
		if length, seen := chain[name]; seen {
			return length
		}
		chain[name] = 0 // ends cycles
		var before time.Duration
		for other := range services.After[name] {
			before = max(before, visit(other))
		}
		check := services.Checks[name]
		attempts := time.Duration(min(check.Retries, maxTimedRetries)) * min(cmp.Or(check.Timeout, longestHealthCheck), longestHealthCheck)
		chain[name] = before + check.Patience + attempts
		return chain[name]
	}
	var longest time.Duration
	for name := range services.Checks {
		longest = max(longest, visit(name))
	}
	return longest
}
