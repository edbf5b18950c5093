package scenario

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// endGrace is how long the function may take to return once its steps have been stopped.
const endGrace = 2 * time.Second

// A Run is one call of a scenario's function. It implements [testing.TB], and its methods may be called concurrently.
type Run struct {
	testing.TB
	scenario *Scenario
	stage    harness.Stage
	controls drivers.Controls
	faults   drivers.Faults
	driver   drivers.Call

	// ctx is that of the steps, and own that of the function, which ends before the cleanup functions are called.
	ctx, own     context.Context
	stop, endOwn context.CancelFunc
	active       sync.WaitGroup // the steps that are using the trial

	mu       sync.Mutex
	failure  string // the first one
	mistake  string // why the function could not go on, although the system was not at fault
	last     string // the step that began last
	injected bool
	over     bool // the result has been taken
	late     lateFailure
	counts   map[history.Counter]int64
	helpers  map[string]bool
	cleanups []func()
}

func newRun(ctx context.Context, s *Scenario, stage harness.Stage, controls drivers.Controls, faults drivers.Faults, call drivers.Call) *Run {
	r := &Run{
		TB: s.T, scenario: s, stage: stage, controls: controls, faults: faults, driver: call,
		counts: map[history.Counter]int64{}, helpers: map[string]bool{},
	}
	r.ctx, r.stop = context.WithCancel(ctx)
	r.own, r.endOwn = context.WithCancel(r.ctx)
	if s.Beside || s.Driven {
		r.counts[driverrun.Checks]++
	}
	return r
}

// play calls the function, and returns its result as that of a driver.
func (r *Run) play() error {
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		defer r.cleanUp()
		r.guarded(func() { r.scenario.Steps(r) })
	}()
	limit := time.NewTimer(r.scenario.limit)
	defer limit.Stop()
	select {
	case <-returned:
		if r.ctx.Err() == nil {
			r.count(driverrun.Finished)
			r.expectLateFailure()
		}
	case <-r.ctx.Done():
	case <-limit.C:
		r.fail(fmt.Sprintf("the scenario did not end within %v (System.Duration); %s", r.scenario.limit, r.lastStep()))
	}
	r.stop()
	limit.Reset(endGrace)
	select {
	case <-returned:
	case <-limit.C:
	}
	return r.result()
}

func (r *Run) lastStep() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.last == "" {
		return "it had taken no step"
	}
	return "its last step was at " + r.last
}

// result waits for the steps that are still running, and records the end.
func (r *Run) result() error {
	r.mu.Lock()
	r.over = true
	r.mu.Unlock()
	r.active.Wait()
	r.stage.Record(history.Event{Type: driverrun.EndEvent, Activity: &history.Activity{Counts: r.counts}})
	switch {
	case r.failure != "":
		return r.errorOf(r.failure)
	case r.mistake != "":
		return drivers.Undecided(r.mistake)
	}
	return nil
}

// errorOf returns the result of a driver for a failure.
func (r *Run) errorOf(failure string) error {
	if r.scenario.load.ownWrites == drivers.WritesAroundSteps { // It has passed without those.
		return drivers.Undecided("the writes of Rashomon's own keys may have made it fail: " + failure)
	}
	return errors.New(failure)
}

// guarded calls a function of the test. A panic is a failure, and so is an end of its goroutine that the run has not caused.
func (r *Run) guarded(f func()) {
	returned := false
	defer func() {
		switch value := recover(); {
		case returned:
			return
		case value != nil:
			calls := r.callers()
			r.fail(fmt.Sprintf("%s: panic: %v", calls[0], value))
			fmt.Fprintln(r.driver.Output, strings.Join(calls, "\n"))
		case r.TB.Skipped():
			r.giveUp("the test was skipped")
		default:
			r.fail(r.place() + ": the test's own t has ended the scenario; pass the Scenario to assertions to see their messages here")
		}
		r.stop()
	}()
	f()
	returned = true
}

// cleanUp calls the cleanup functions, the last one first, even if one of them ends the goroutine.
func (r *Run) cleanUp() {
	r.endOwn()
	r.mu.Lock()
	if len(r.cleanups) == 0 {
		r.mu.Unlock()
		return
	}
	last := r.cleanups[len(r.cleanups)-1]
	r.cleanups = r.cleanups[:len(r.cleanups)-1]
	r.mu.Unlock()
	defer r.cleanUp()
	r.guarded(last)
}

// fail records a failure. If the steps have been stopped before the function returned, further ones only follow from that.
func (r *Run) fail(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.followsFromReturn(text):
		_, _ = fmt.Fprintf(r.Output(), "ignored, because the scenario's function had returned and ended its context: %s\n", text)
	case r.late.expected:
		r.failLate(text)
	case r.ctx.Err() != nil:
	case r.failure == "":
		r.failure = text
	default:
		fmt.Fprintln(r.driver.Output, text)
	}
}

// giveUp records why the scenario cannot go on.
func (r *Run) giveUp(why string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() == nil {
		r.mistake = cmp.Or(r.mistake, why)
	}
}

// exit stops all steps, and ends the calling goroutine.
func (r *Run) exit() {
	r.stop()
	runtime.Goexit()
}

func (r *Run) count(counter history.Counter) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.over {
		r.counts[counter]++
	}
}
