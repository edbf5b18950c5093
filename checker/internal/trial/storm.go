package trial

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// messageStorms returns a violation for the message storm that ended the trial, if one did.
func messageStorms(run *history.Run) (all []anomaly.Violation) {
	for _, e := range run.Events {
		if e.Type == history.Storm && len(e.Nodes) > 0 {
			all = append(all, anomaly.Violation{
				Anomaly: anomaly.MessageStorm, Time: e.Time,
				Sentence: fmt.Sprintf("%s were in a message storm at %s, which ended the trial: %s. Look for messages that trigger each other without end.",
					plural.And(e.Nodes), timespan.InSeconds(e.Time), sentence.OneLine(e.Detail)),
			})
		}
	}
	return all
}
