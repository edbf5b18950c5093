package scenario

import (
	"fmt"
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

// failLate records a failure after the function has returned. The caller holds r.mu.
//
// The return cancels the scenario's context, and so the requests that were under way. That says nothing about the system.
// Assertions pass only text, so the error is recognized by the word that packages context and net, and gRPC, have for it.
func (r *Run) failLate(text string) {
	if strings.Contains(strings.ToLower(text), "canceled") {
		_, _ = fmt.Fprintf(r.Output(), "warning: ignored, because the scenario's function had returned and ended its context: %s\n", text)
	} else if r.late.text == "" {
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
