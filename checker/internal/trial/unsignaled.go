package trial

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

func isUnsignaled(f incident.Incident) bool {
	return f.Activity != nil && f.Activity.Counts[marks.Unsignaled] > 0
}

// unsignaledAdvice returns sentences, with a leading space, if a violation spans a stop whose signal did not reach the server.
func unsignaledAdvice(run *history.Run, v anomaly.Violation) string {
	const advice = " The stop signal did not reach the server at %s, so it was killed, as under Docker (%s: %s)." +
		" Start the server with exec, or pass the signal on and wait for its exit."
	for _, f := range incident.Until(run.Events, history.Never) {
		if isUnsignaled(f) && isBetween(f.Time, v) {
			return fmt.Sprintf(advice, timespan.InSeconds(f.Time), plural.And(f.Nodes), sentence.OneLine(f.Detail))
		}
	}
	return ""
}
