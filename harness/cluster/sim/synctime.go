package sim

import (
	"math/rand/v2"
	"time"
)

// One sync in slowSyncOdds takes slowSyncFactor times as long, as on a disk that is shared.
const (
	slowSyncOdds   = 50
	slowSyncFactor = 10
)

// syncDuration returns a random duration of one sync, usually between half of the typical one and
// one and a half times it. Without it, a node that acknowledges a write while it is still storing it
// could never lose that write.
func syncDuration(random *rand.Rand, typical time.Duration) time.Duration {
	if typical <= 0 {
		return 0
	}
	duration := typical/2 + below(random, typical)
	if random.IntN(slowSyncOdds) == 0 {
		duration *= slowSyncFactor
	}
	return duration
}
