package hunting

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
)

const (
	// playSeeds is the default number of seeds of a simulated scenario.
	playSeeds = 10
	// countTime is how long the similar runs of a scenario are counted once enough have failed.
	countTime = 2 * time.Second
)

// runScenario runs the same trial for each seed, until one fails or has no verdict. It saves the first run whatever its result.
func (s *search) runScenario(ctx context.Context) (Result, error) {
	series := &trialloop.Series{Workers: s.workers, Trial: s.unvaried()}
	series.Trial.Nemesis = driverrun.ScenarioNemesis
	totals := s.newTally(s.firstSeed)
	totals.savesAll, totals.scripted, s.counts = true, true, true
	err := s.runSeeds(ctx, series, totals, func(trialloop.Run) (last bool) {
		totals.savesAll = false
		return len(totals.NotRun)+len(totals.Undecided) > 0
	})
	return s.conclude(ctx, totals, err)
}
