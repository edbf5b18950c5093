package failedrun

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/stacks"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

const (
	// witnessMargin is how long before and after an operation of the witness messages are recorded.
	witnessMargin = 50 * time.Millisecond
	// eventMargin is how long before a violation without a witness they are.
	eventMargin = time.Second
	// maxTracedOperations limits the operations of a witness whose messages are recorded.
	maxTracedOperations = 4
	// stacksMargin is how long before the end of a wait the stacks are saved. It exceeds the period of the simulation's beats.
	stacksMargin = 110 * time.Millisecond
)

// trace replays a simulated case, and adds to its directory the messages and disk operations around the witness and in
// further spans, the callers of lost writes, and the stacks of nodes that seem to hang.
func (r *replayers) trace(c *Case, further ...runfiles.Interval) (trace inspect.Trace, _ error) {
	outcome, err := r.replayExactly(c, inspect.Plan{Spans: append(c.witnessSpans(), further...), StacksAt: c.stacksTime()})
	if err != nil {
		return trace, err
	}
	defer outcome.Discard()
	if trace, err = inspect.ReadTrace(outcome.Dir); err != nil {
		return trace, err
	}
	replayed, err := history.ReadOptions{Pack: true, LeaveSteps: true}.ReadRun(outcome.Dir)
	if err != nil {
		return trace, err
	}
	trace.Lost = map[int][]string{}
	for _, event := range replayed.Events {
		if event.Activity != nil && len(event.Activity.Lost) > 0 {
			trace.Lost[event.Fault] = event.Activity.Lost
		}
	}
	if earlier, err := inspect.ReadTrace(c.Run.Dir); err == nil {
		trace.Life = earlier.Life
	}
	saved := trace
	saved.Injected = inspect.Injected{}
	errs := []error{runfiles.WriteJSON(filepath.Join(c.Run.Dir, inspect.TraceFile), saved)}
	found, _ := fs.Glob(os.DirFS(outcome.Dir), history.LogsDir+"/*/"+stacks.File) // the pattern is valid
	for _, name := range found {
		errs = append(errs, copyFile(filepath.Join(c.Run.Dir, name), filepath.Join(outcome.Dir, name)))
	}
	return trace, errors.Join(errs...)
}

// examine traces a case, and saves the events that its violation needs. An interrupted search saves nothing. If the case
// was shrunk from one that has been examined, it takes over those findings, unless they do not fit.
func (r *replayers) examine(c *Case, limit budget) (cause.Cause, error) {
	trace, err := r.trace(c)
	// The steps of a scenario rely on its faults, so its assertions say nothing in a replay that leaves some out.
	if err != nil || driverrun.IsScenario(c.Run.Manifest) {
		return cause.Cause{}, err
	}
	found, fits := findings{}, false
	if r.inherited != nil {
		found, fits = r.inherited.carryOver(c.events(trace))
	}
	if !fits {
		found = r.needed(c, trace, limit)
	}
	if r.ctx.Err() != nil && !r.outOfTime() {
		return found.cause(c, trace), nil
	}
	r.found = &found
	described := found.cause(c, trace)
	return described, described.Save(c.Run.Dir)
}

func copyFile(to, from string) error {
	text, err := os.ReadFile(from)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(to), 0o777)
	}
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o666)
}

// witnessSpans returns the times around the last operations of the witness.
func (c *Case) witnessSpans() (spans []runfiles.Interval) {
	witness := c.Violation.Witness
	for _, o := range witness[max(len(witness)-maxTracedOperations, 0):] {
		end := o.Complete
		if o.Outcome == history.Info {
			end = o.Invoke + eventMargin
		}
		spans = append(spans, runfiles.Interval{From: o.Invoke - witnessMargin, To: end + witnessMargin})
	}
	if len(spans) == 0 {
		return []runfiles.Interval{{From: c.At() - eventMargin, To: c.At()}}
	}
	return spans
}

// stacksTime returns when the harness was about to give up waiting for some nodes, or 0 if it never did.
func (c *Case) stacksTime() time.Duration {
	at := time.Duration(0)
	if i := slices.IndexFunc(c.Run.Events, func(e history.Event) bool {
		return e.Type == history.Unserved || (e.Type == history.Liveness || e.Type == history.Restart) && e.Detail != ""
	}); i >= 0 {
		at = c.Run.Events[i].Time
	} else if c.Violation.Anomaly == anomaly.NoCatchUp {
		at = c.At()
	}
	return max(at-stacksMargin, 0)
}
