package driving

import (
	"regexp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
)

// unexplainedStart is how long a first load is repeated in real time if nothing suggests that the system is still starting.
// Such a load more likely has a mistake.
const unexplainedStart = 40 * time.Second

// soundsLikeStart matches the errors of a system that is not ready yet. A wrong match only lengthens the wait.
var soundsLikeStart = regexp.MustCompile(`(?i)\b50[234]\b|unavailable|not ready|starting|loading|initializ|warming|recover|` +
	`leader|quorum|clusterdown|try again|refused|reset|\bEOF\b|timed out|timeout|deadline`)

// startPatience returns for how long a load is repeated before the trial, given its latest failure.
func startPatience(l limits.Limits, failed driverrun.Run) time.Duration {
	starting := soundsLikeStart.MatchString(failed.Error) || slices.ContainsFunc(failed.Lines, soundsLikeStart.MatchString)
	if starting || l.Virtual || l.Requested.Start > 0 {
		return l.Start
	}
	return min(l.Start, unexplainedStart)
}
