package raft

import (
	"flag"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/hunt"
)

var (
	seed        = flag.Uint64("seed", 1, "first seed, or 0 for a random one")
	seeds       = flag.Int("seeds", 0, "number of seeds (default 10, or no limit with -for)")
	length      = flag.Duration("for", 0, "time after which no more trials start")
	keepGoing   = flag.Bool("keep-going", false, "continue after a violation")
	repeatEvery = flag.Int("repeat-every", 0, "run one in this many seeds twice, to check determinism")
)

// Each seed chooses its own faults, cluster size and load.
func TestHunt(t *testing.T) {
	hunt.Check(t, harness.Trial{Target: Target(false), Seed: *seed}, options())
}

func options() hunt.Options {
	o := hunt.Options{Seeds: *seeds, For: *length, KeepGoing: *keepGoing, RepeatEvery: *repeatEvery}
	o.Parallel = flag.Lookup("test.parallel").Value.(flag.Getter).Get().(int)
	if o.Seeds == 0 && o.For == 0 {
		o.Seeds = 10
	}
	return o
}
