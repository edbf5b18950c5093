package mix

import (
	"cmp"
	"time"

	"github.com/rashomon-io/rashomon/internal/record/guarantee"
)

const (
	// timeToRecover is added to a bound on convergence, which only counts once every node answers again.
	timeToRecover = time.Second
	// Ordinary seeds read updates that are older than shortStaleness. No seed waits for more than maxStaleness.
	shortStaleness, maxStaleness = 2 * time.Second, time.Minute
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
	if bound <= shortStaleness || bound > maxStaleness || m.fixed.Recovery+m.fixed.Duration != 0 {
		return 0
	}
	return bound
}

// outlastStaleness lengthens a quarter of the seeds, so that their final reads can break a long staleness bound.
func (m *Mix) outlastStaleness(d *draw, p *plan) {
	const rate = 60 // the trial is long, and any one read can break the bound
	if bound := m.longStaleness(); bound > 0 && deal(d, "staleness bound", []option[bool]{{true, 1}, {false, 3}}) {
		p.Recovery, p.Rate = max(p.Recovery, bound), cmp.Or(m.fixed.Rate, min(p.Rate, rate), rate)
	}
}
