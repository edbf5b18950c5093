package driving

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/recording"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// killGrace is how long a driver may take to return after its context has ended.
const killGrace = 5 * time.Second

var (
	errTimedOut    = errors.New("timed out")
	errInterrupted = errors.New("was stopped")
)

// call runs a driver once at a node. It records the run if the trial has begun.
func (r *Runner) call(ctx context.Context, d *drivers.Driver, purpose driverrun.Purpose, node cluster.Node) driverrun.Run {
	out := newOutput(r.Tally)
	call := drivers.Call{
		Cluster: r.Cluster, Nodes: r.Serving(), Node: node, Seed: r.Seed,
		Number: int(r.runs.Add(1)), Dir: r.dir, Logs: r.logs(), Output: out,
	}
	run := driverrun.Run{Input: driverrun.Input{
		Purpose: purpose, Number: call.Number, Checks: d.Checks, Records: d.History != nil, Model: d.Model, Traits: r.Traits,
	}}
	run.Operation = history.Operation{Kind: history.DriverRun, Key: d.Name, Input: history.JSON(run.Input)}
	if !d.Contained {
		run.Node = node
	}
	end := r.use(node, purpose)
	complete := r.invoke(&run.Operation)
	err := r.execute(ctx, d, call)
	if err == nil && d.History != nil {
		err = r.saveHistory(ctx, d, call)
	} else if d.History != nil && endedByItself(err) { // It may have failed because of what its history shows.
		run.Recorded = r.saveHistory(ctx, d, call) == nil
	}
	if d.Contained && r.plan.Load != nil {
		run.ServedBy = node
	}
	if err == nil && slices.Contains(r.plan.Expected, d.Name) {
		_, _ = out.Write([]byte(assertion(d.Name, true))) // It never fails.
	}
	text := out.finish()
	r.conclude(&run, d, err, text)
	complete()

	end(err == nil)
	if err != nil {
		r.unsuccessful.Add(1)
	} else {
		r.succeeded.Add(1)
	}
	if err := r.saveLog(run, text, out.omitted > 0); err != nil {
		r.Guard.Fail(fmt.Errorf("save the output of a driver: %w", err))
	}
	return run
}

// invoke records the start of an operation, and returns the function that records its end.
func (r *Runner) invoke(o *history.Operation) (complete func()) {
	if r.recording == nil {
		return func() {}
	}
	var lane *recording.Lane
	select {
	case lane = <-r.lanes:
	default:
		lane = r.recording.Recorder.Lane()
	}
	o.Process = r.recording.NewProcess()
	lane.Invoke(o)
	return func() {
		lane.Complete(o)
		r.lanes <- lane
		r.Ledger.Observe(o, nil, 0)
		if r.recording.Completed != nil {
			r.recording.Completed(o)
		}
	}
}

// execute calls a driver within its timeout. For one that must end, the time counts only once the faults are over.
func (r *Runner) execute(ctx context.Context, d *drivers.Driver, call drivers.Call) error {
	running, cancel := context.WithCancelCause(ctx)
	patience, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	underFaults := d.MustEnd && r.recording != nil
	stopTimer := concurrently.Start(patience, func(waiting context.Context) {
		if underFaults {
			select {
			case <-r.healed:
			case <-running.Done():
			}
		}
		if concurrently.Sleep(running, d.Timeout) {
			cancel(errTimedOut)
		}
		if concurrently.Sleep(waiting, killGrace) {
			abandon()
		}
	})
	defer stopTimer()
	defer cancel(nil)
	err := r.Guard.Do(patience, "the driver "+d.Name, func(context.Context) error { return d.Run(running, call) })
	switch {
	case err == nil:
		return nil
	case errors.Is(context.Cause(running), errTimedOut):
		return fmt.Errorf("%w after %v", errTimedOut, d.Timeout)
	case running.Err() != nil:
		return errInterrupted
	}
	return err
}

func (r *Runner) saveHistory(ctx context.Context, d *drivers.Driver, call drivers.Call) error {
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	content, err := d.History(ctx, call)
	if !bytes.ContainsRune(content, 0) { // Masking would damage a compressed or binary file.
		content = []byte(r.Secrets.Mask(string(content)))
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(r.Dir, driverrun.HistoryFile), content, 0o666)
	}
	if err != nil {
		return unreadHistory{err}
	}
	return nil
}

type unreadHistory struct{ error }

func (e unreadHistory) Error() string {
	return "ended, but its history could not be read: " + e.error.Error()
}

// endedByItself reports whether the error is a driver's own result.
func endedByItself(err error) bool {
	return !isInterruption(err) && !errors.Is(err, errTimedOut) && !errors.As(err, new(drivers.NotStarted))
}

func isInterruption(err error) bool {
	return errors.Is(err, errInterrupted) || errors.As(err, new(drivers.Interrupted))
}

// provesNothing reports whether a run's error leaves open what its check would have found.
func provesNothing(err error, d *drivers.Driver) bool {
	switch {
	case isInterruption(err):
		return true
	case errors.Is(err, errTimedOut) && !d.MustEnd:
		return true
	}
	return errors.As(err, new(unreadHistory)) || errors.As(err, new(drivers.Undecided))
}

// conclude sets the outcome of a run that has ended with err, and has printed the text.
func (r *Runner) conclude(run *driverrun.Run, d *drivers.Driver, err error, text string) {
	run.Interrupted = isInterruption(err)
	if run.Interrupted || run.Recorded {
		run.Operation.Output = history.JSON(run.Output)
	}
	if err == nil {
		run.Outcome = history.OK
		return
	}
	run.Failure = r.Secrets.MaskPrinted(err.Error())
	run.Lines = lastLines(r.Secrets.MaskPrinted(text))
	switch {
	case errors.As(err, new(drivers.NotStarted)):
		run.Outcome = history.Fail
		run.Error = run.Problem()
	case provesNothing(err, d) || !d.Checks: // It may have done a part of its work.
		run.Outcome = history.Info
		run.Error = run.Problem()
	default:
		run.Outcome = history.Fail
		run.Operation.Output = history.JSON(run.Output)
		return
	}
	run.Failure = ""
}

// assertion returns the line that reports whether an expected driver has succeeded.
func assertion(name string, succeeded bool) string {
	return fmt.Sprintf("\nrashomon-assert sometimes %v [%s succeeds]\n", succeeded, name)
}
