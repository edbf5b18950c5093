package trials

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

// The timing of compared trials. A single trial adapts it to its target, which would make the results incomparable.
const (
	ComparedRate     = 600 // operations per second
	ComparedWarmup   = 2 * time.Second
	ComparedDuration = 10 * time.Second
	ComparedRecovery = 3 * time.Second
)

// Comparable fixes the workload, the faults and the timing that t does not set.
func Comparable(t spec.Trial) spec.Trial {
	fixed := spec.Trial{Workload: spec.DefaultWorkload, Rate: ComparedRate, Warmup: ComparedWarmup, Duration: ComparedDuration, Recovery: ComparedRecovery}
	if t.Replay == "" {
		fixed.Nemesis = spec.DefaultNemesis
		if len(t.Waits) == 0 {
			fixed.Interval = nemesis.DefaultInterval
		}
	}
	return t.Or(fixed)
}
