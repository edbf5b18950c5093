package trial

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/analysis/failover"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// noFailover returns a violation for the first time that the majority did not serve while a minority was away. If the
// harness stalled in each such time, it returns a gap instead.
func noFailover(run *history.Run) (violations []anomaly.Violation, gaps []string) {
	claim := policy.Of(run.Manifest.Claim)
	tolerated := claim.Tolerated(failover.Promised(run.Manifest))
	if tolerated == history.OnEveryNode { // which is stricter, and has its own check
		return nil, nil
	}
	timeout := max(failover.Timeout(run.Manifest), claim.Bound(guarantee.LongFault))
	for _, s := range failover.Missing(run, tolerated, timeout) {
		if stalled := calm.Stalled(run, s.Span); stalled > 0 {
			gaps = []string{fmt.Sprintf("It is unknown whether the system fails over: %s, but the harness itself stalled for %s of that.", s, timespan.InSeconds(stalled))}
			continue
		}
		text := fmt.Sprintf("No node took over: from %s on, %s", timespan.InSeconds(s.From), s)
		if s.Error != "" {
			text += "; example error: " + sentence.OneLine(s.Error)
		}
		text += ". If the system needs longer, raise --failover-timeout. " + policy.NoFailover.Advice(run.Manifest)
		faults := sentence.Faults(run, sentence.Span(s.Span))
		return []anomaly.Violation{{Anomaly: anomaly.NoFailover, Time: s.To, Circumstances: faults, Sentence: text}}, nil
	}
	return nil, gaps
}
