package checker

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// NotRecurred returns a sentence if the run is the replay of a violation and the result lacks that
// violation. Otherwise it returns "".
func (r Result) NotRecurred(m history.Manifest) string {
	recorded := func(v anomaly.Violation) bool { return string(v.Anomaly) == m.RecordedAnomaly }
	if m.RecordedAnomaly == "" || slices.ContainsFunc(r.Foremost(m.Claim), recorded) {
		return ""
	}
	return fmt.Sprintf("the recorded violation (%s) did not recur in this replay", m.RecordedAnomaly)
}
