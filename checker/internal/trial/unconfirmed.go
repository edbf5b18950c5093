package trial

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/record/marks"
)

// unconfirmed warns of the nodes that may not have recovered.
func unconfirmed(run *history.Run) (warnings []string) {
	for _, e := range eventsOf(run, marks.Unconfirmed) {
		switch node := plural.And(e.Nodes); e.Mode {
		case marks.FailedLoad:
			const text = "%s may not have recovered: the load failed there after the check (%s). It is unknown whether it ever worked there: %s."
			warnings = append(warnings, fmt.Sprintf(text, node, sentence.OneLine(e.Detail), sentence.OneLine(e.Reason)))
		case marks.ClosedPort:
			const text = "%s may not have recovered: it had an open port before its restart, but none in the %s after the faults. " +
				"No request failed for that. If it needs the port, give its role a health check."
			warnings = append(warnings, fmt.Sprintf(text, node, sentence.Seconds(e.Took)))
		}
	}
	return warnings
}
