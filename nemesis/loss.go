package nemesis

import (
	"math/rand/v2"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// loss drops packets. TCP hides it behind delays that double with each packet
// lost, so connections slow down, and some stand still for seconds.
var loss = implement(family.Loss, Family{
	Doc:    "drop 5 to 40% of packets",
	action: "drop packets on",
	Shapes: Paths(),
	Modes: []Mode{{Draw: func(rng *rand.Rand) Effect {
		return Effect{Condition: cluster.Condition{Loss: percent(rng, 5, 40)}}
	}}, cutMode},
})
