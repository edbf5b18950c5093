package scenario

import (
	"fmt"
	"runtime"
	"strings"
	"time"
)

// A lateFailure is that of a goroutine for which the function has not waited. As in package testing, it fails the test.
type lateFailure struct {
	expected bool      // from the return of a function that has not failed, until the cluster stops
	since    time.Time // when the function returned
	text     string    // of the first one
}

func (r *Run) expectLateFailure() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.late = lateFailure{expected: r.failure == "", since: time.Now()}
}

// followsFromReturn reports whether a goroutine has failed because the function's return has canceled the scenario's context,
// and so its requests. That says nothing about the system. A cleanup function that uses the context is a mistake in the test.
//
// Assertions pass only text, so the error is recognized by the word that packages context and net, and gRPC, have for it.
// The caller holds r.mu.
func (r *Run) followsFromReturn(text string) bool {
	hasReturned := r.late.expected || r.own.Err() != nil && r.ctx.Err() == nil
	return hasReturned && strings.Contains(strings.ToLower(text), "canceled") && !inCleanup()
}

// inCleanup reports whether this is the goroutine that calls the cleanup functions.
func inCleanup() bool {
	counters := make([]uintptr, 64)
	frames := runtime.CallersFrames(counters[:runtime.Callers(2, counters)])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if strings.HasSuffix(frame.Function, "/scenario.(*Run).cleanUp") {
			return true
		}
	}
	return false
}

// failLate records a failure after the function has returned. The caller holds r.mu.
func (r *Run) failLate(text string) {
	if r.late.text == "" {
		after := time.Since(r.late.since).Round(time.Millisecond)
		r.late.text = fmt.Sprintf("%s (in a goroutine, %v after the scenario's function had returned)", text, after)
	}
}

// takeLateFailure returns the result of a driver for what has failed since the function returned.
func (r *Run) takeLateFailure() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.late.expected = false
	if r.late.text == "" {
		return nil
	}
	return r.errorOf(r.late.text)
}
