package trial

import (
	"fmt"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// NoLeader returns the violation of a [leadership.EndEvent] that names something without a leader.
func NoLeader(end history.Event) anomaly.Violation {
	return anomaly.Violation{Anomaly: anomaly.NoRecovery, Time: end.Time, Sentence: fmt.Sprintf(
		"After all faults were healed, no node said that it led %s for %s. If the system needs longer, raise --recovery-timeout.",
		sentence.OneLine(end.Detail), timespan.InSeconds(end.Took))}
}

// unled checks that a system without clients has a leader again, unless a guarantee does that. Nothing else shows that it works.
func unled(run *history.Run) (violations []anomaly.Violation, gaps []string) {
	switch end := leadership.EndOf(run.Events); {
	case end.Detail == "" || policy.Of(run.Manifest.Claim).Needs(guarantee.Leaders):
		return nil, nil
	case end.Reason != "":
		return nil, []string{"The wait for a leader ended early, because " + sentence.OneLine(end.Reason) + "."}
	default:
		return []anomaly.Violation{NoLeader(end)}, nil
	}
}

// rivals notes a deposed leader that had not noticed, unless a guarantee checks that.
func rivals(run *history.Run) []string {
	if policy.Of(run.Manifest.Claim).Needs(guarantee.Leaders) {
		return nil
	}
	return xslices.Map(eventsOf(run, leadership.RivalsEvent), func(e history.Event) string {
		return fmt.Sprintf(`%s both said that they led at %s, as a deposed leader may. The claim "one leader within 5s" limits that.`,
			strings.Join(e.Nodes, " and "), timespan.InSeconds(e.Time))
	})
}
