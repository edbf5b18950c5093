package trial

import (
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// Complete ends a violation's sentence with what preceded it. If it is unexpected, that includes how to declare it
// as intended, in case it breaks only a default promise. Waiting returns a sentence for a wait that has reached its limit.
func Complete(run *history.Run, v *anomaly.Violation, unexpected bool, waiting func(v anomaly.Violation, waited time.Duration) string) {
	var always string
	v.IfCrashed = restartNote(run, *v) + nameRule(run, v.At())
	if waited, gaveUp := settleWait(run, *v); gaveUp {
		if note := waiting(*v, waited); marks.AdvisesWaiting(note) {
			v.IfLate = note
		} else {
			always = note
		}
	}
	if unexpected && v.Known == "" {
		unsignaled := unsignaledAdvice(run, *v)
		if unsignaled == "" {
			v.IfCrashed += survivalAdvice(run, *v)
		}
		always += unsignaled + sharedLoadAdvice(run, *v)
	}
	v.Sentence += v.IfLate + v.IfCrashed + always
}

// sharedLoadAdvice is for a check that has failed after a load at several nodes, of which some may not share their writes.
func sharedLoadAdvice(run *history.Run, v anomaly.Violation) string {
	for _, o := range v.Witness {
		if check, driven := driverrun.Of(o); driven && check.Shared {
			return " The load ran at several nodes. If only the leader may take it, " + policy.LeaderOnly.Step(run.Manifest) + "."
		}
	}
	return ""
}
