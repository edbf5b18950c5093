package nemesis

import (
	"math/rand/v2"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// slow throttles links. Small messages pass, and what is large (a snapshot, a
// backlog after a partition) holds up everything behind it.
var slow = implement(family.Slow, Family{
	Doc:    "limit network bandwidth to between 16 and 256 KiB/s",
	action: "limit the bandwidth of",
	Shapes: slices.Concat(paths, clientPaths),
	Modes: []Mode{{Draw: func(rng *rand.Rand) Effect {
		return Effect{Condition: cluster.Condition{BytesPerSecond: int(logUniform(rng, 16, 256)) << 10}}
	}}},
})
