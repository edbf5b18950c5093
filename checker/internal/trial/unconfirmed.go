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
		if e.Mode == marks.FailedLoad {
			const text = "%s may not have recovered: the load failed there after the check (%s). It is unknown whether it ever worked there: %s."
			warnings = append(warnings, fmt.Sprintf(text, plural.And(e.Nodes), sentence.OneLine(e.Detail), sentence.OneLine(e.Reason)))
		}
	}
	return warnings
}
