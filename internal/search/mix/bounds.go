package mix

import (
	"cmp"
	"time"

	"github.com/rashomon-io/rashomon/internal/guarantee"
)

const (
	// timeToRecover is added to a bound on convergence, which only counts once every node answers again.
	timeToRecover = time.Second
	// shortStaleness is a bound that ordinary seeds can break, because they read updates that are older.
	shortStaleness = 2 * time.Second
	// maxStaleness is the longest bound that a seed waits for.
	maxStaleness = time.Minute
)

// recovery returns a recovery phase that is long enough to check a claim of convergence.
func (m *Mix) recovery() time.Duration {
	if bound := m.bound(guarantee.CalmForBound); bound > 0 {
		return bound + timeToRecover
	}
	return recovery
}

// bound returns the longest bound with a need, among the workloads that seeds may run.
func (m *Mix) bound(need guarantee.Needs) (longest time.Duration) {
	for _, claim := range m.policies() {
		longest = max(longest, claim.Bound(need))
	}
	return longest
}

// longStaleness returns the claim's staleness bound or lease if some seeds must last longer for it, and otherwise 0.
func (m *Mix) longStaleness() time.Duration {
	bound := m.bound(guarantee.OldUpdates | guarantee.LongHolds)
	fixedLength := m.fixed.Recovery+m.fixed.Duration != 0
	if bound <= shortStaleness || bound > maxStaleness || fixedLength {
		return 0
	}
	return bound
}

// outlastStaleness lengthens a quarter of the seeds, so that their final reads can break a long staleness bound.
func (m *Mix) outlastStaleness(d *draw, p *plan) {
	const rate = 60 // the trial is long, and any one read can break the bound
	share := []option[bool]{{value: true, weight: 1}, {value: false, weight: 3}}
	if bound := m.longStaleness(); bound > 0 && deal(d, "staleness bound", share) {
		p.Recovery = max(p.Recovery, bound)
		p.Rate = cmp.Or(m.fixed.Rate, min(p.Rate, rate), rate)
	}
}
