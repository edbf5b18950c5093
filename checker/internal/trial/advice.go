package trial

import (
	"cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Advice returns the sentences, each with a leading space, that end a violation which may only break a default promise.
func Advice(run *history.Run, v anomaly.Violation) string {
	if v.Known != "" {
		return ""
	}
	return cmp.Or(unsignaledAdvice(run, v), survivalAdvice(run, v))
}
