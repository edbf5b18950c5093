package hunting

import (
	"cmp"
	"flag"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// testFlags are the flags of go test that override the arguments of [Check]. Zero means that one is not set.
var testFlags struct {
	seed               uint64
	seeds, repeatEvery int
	length             time.Duration
	keepGoing          bool
	trial              string
	world              string
}

const (
	worldFlag = "rashomon.world"
	seedFlag  = "rashomon.seed"
	trialFlag = "rashomon.trial"
)

func init() {
	if !testing.Testing() {
		return
	}
	flag.Uint64Var(&testFlags.seed, seedFlag, 0, "the first `seed` (default: a random one)")
	flag.IntVar(&testFlags.seeds, "rashomon.seeds", 0, "the `number` of trials of a hunt")
	flag.Var(timespan.NewFlag(&testFlags.length, 0), "rashomon.for", "hunt for this long")
	flag.BoolVar(&testFlags.keepGoing, "rashomon.keep-going", false, "continue a hunt after the first failure")
	flag.IntVar(&testFlags.repeatEvery, "rashomon.repeat-every", 0, "run one in `n` simulated seeds twice, to check determinism")
	flag.StringVar(&testFlags.trial, trialFlag, "", "run only the trial of the saved failure with this `ID`")
	flag.Func(worldFlag, "run the nodes in this `world`, such as sim or docker, instead of the system's own", setWorldFlag)
}

// applyTestFlags overrides the trial and the options. A flag for the length of the hunt replaces both of its limits.
func applyTestFlags(trial *harness.Trial, options *Options) {
	if testFlags.seeds != 0 || testFlags.length != 0 {
		options.Seeds, options.For = testFlags.seeds, testFlags.length
	}
	trial.Seed = cmp.Or(testFlags.seed, trial.Seed)
	options.RepeatEvery = cmp.Or(testFlags.repeatEvery, options.RepeatEvery)
	options.KeepGoing = options.KeepGoing || testFlags.keepGoing
}
