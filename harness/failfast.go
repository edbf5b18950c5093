package harness

import (
	"fmt"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// A Streamer is a Workload whose violations can be found during the trial, as
// Trial.FailFast needs it.
type Streamer interface {
	Workload
	// Stream returns a fresh stream for the operations of one trial.
	Stream() *checker.Stream
}

// CanFailFast returns why the workload's violations are not found during a trial; nil
// if they are.
func CanFailFast(workload Workload) error {
	if _, streams := workload.(Streamer); !streams {
		return fmt.Errorf("fail-fast is not available for the %s workload, which can only be checked after the run", workload.Name())
	}
	return nil
}

// A watching looks for violations in the history of a trial while that is made, and tells of the
// first one.
type watching struct {
	*checker.Stream
	tell func(violated) // nil once it has been
}

// A violated is why a load is stopped, if that fails fast.
type violated struct{ *checker.Alarm }

func (v violated) Error() string { return "first violation: " + v.Alarm.String() }

// progressLine says whether the claim allows the anomaly, because the line would otherwise announce a failure.
func (v violated) progressLine(claim policy.Policy) string {
	if claim.Allows(v.Anomaly) {
		return v.Error() + "; the claim allows such anomalies"
	}
	return v.Error()
}

// Complete implements history.Observer.
func (w *watching) Complete(op *history.Operation) {
	w.Stream.Complete(op)
	if alarm := w.Alarm(); alarm != nil && w.tell != nil {
		w.tell(violated{alarm})
		w.tell = nil
	}
}
