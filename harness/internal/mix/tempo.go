package mix

import (
	"cmp"
	"math"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/feature/programs"
)

// A tempo is a factor by which a seed stretches its schedule. The durations in this package suit
// election timeouts of about 250 ms. An unmodified server usually has its production timeouts, of one
// to ten seconds, and would not notice most faults of that length.
type tempo int

var tempos = []option[tempo]{{1, 3}, {4, 5}, {12, 2}}

const (
	longestStretched   = time.Minute
	longestSync        = 40 * ms // or a store that syncs each write alone could not work off its backlog
	leastStretchedRate = 20
	usualTimeout       = 250 * ms // what a trial derives for a fast system
)

// isUnmodified reports whether the target's nodes are given as [cluster.Program.Main] or Package.
func isUnmodified(target harness.Target) bool {
	program, err := programs.First(target, sim.World().Name())
	return err == nil && program.Main != nil || programs.UsesPackages(target)
}

// stretch slows down a trial whose faults consist of the words. It keeps the rate and the timeout if
// they are fixed, and otherwise about the number of operations.
func (factor tempo) stretch(t spec.Trial, words []fault, fixed spec.Trial) spec.Trial {
	if factor == 1 || len(words) == 0 {
		return t
	}
	t.Nemesis = expression(words, factor)
	t.Interval *= time.Duration(factor)
	t.Duration = cmp.Or(fixed.Duration, min(t.Duration*time.Duration(factor), longestStretched))
	t.Timeout = cmp.Or(fixed.Timeout, cmp.Or(t.Timeout, usualTimeout)*time.Duration(factor))
	t.Rate = cmp.Or(fixed.Rate, max(math.Round(t.Rate/float64(factor)), leastStretchedRate))
	return t
}
