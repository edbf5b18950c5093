package scenario

import (
	"context"
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
)

// This file has the methods of testing.TB that apply to the scenario instead of the test.

// Error implements testing.TB.
func (r *Run) Error(args ...any) { r.report(fmt.Sprintln(args...)) }

// Errorf implements testing.TB.
func (r *Run) Errorf(format string, args ...any) { r.report(fmt.Sprintf(format, args...)) }

// Fatal implements testing.TB.
func (r *Run) Fatal(args ...any) {
	r.Error(args...)
	r.exit()
}

// Fatalf implements testing.TB.
func (r *Run) Fatalf(format string, args ...any) {
	r.Errorf(format, args...)
	r.exit()
}

// Fail implements testing.TB.
func (r *Run) Fail() {
	if !r.Failed() {
		r.report("the scenario has failed")
	}
}

// FailNow implements testing.TB.
func (r *Run) FailNow() {
	r.Fail()
	r.exit()
}

// Failed implements testing.TB.
func (r *Run) Failed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.failure != "" || r.late.text != ""
}

// Context implements testing.TB.
func (r *Run) Context() context.Context { return r.own }

// Cleanup implements testing.TB.
func (r *Run) Cleanup(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.cleanups = append(r.cleanups, f)
}

// Helper implements testing.TB. Libraries call it in each assertion, which is all that can be seen of one that holds.
func (r *Run) Helper() {
	r.count(driverrun.Checks)
	var caller [1]uintptr
	runtime.Callers(2, caller[:])
	frame, _ := runtime.CallersFrames(caller[:]).Next()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.helpers[frame.Function] = true
}

// report records a failed assertion with its file and line.
func (r *Run) report(message string) {
	// The message of testify also has the places of the call, a diff and the name of the test.
	if _, rest, found := strings.Cut(message, "\n\tError:"); found {
		message, _, _ = strings.Cut(rest, "\n\tTest:")
		message, _, _ = strings.Cut(message, "\tDiff:\n")
		if _, notes, found := strings.Cut(rest, "\n\tMessages:"); found {
			message += ": " + notes
		}
	}
	r.fail(r.place() + ": " + strings.Join(strings.Fields(message), " "))
}

// place returns the file and line of the test's call that has led here.
func (r *Run) place() string { return r.callers()[0] }

// machinery has the beginnings of the names of functions that are not the test's.
var machinery = []string{
	"runtime.", "testing.", "github.com/stretchr/testify/",
	"github.com/rashomon-io/rashomon/rashomontest.", "github.com/rashomon-io/rashomon/internal/describe/scenario.",
}

// callers returns the places of the innermost calls of the test that are not in helpers. There is at least one.
func (r *Run) callers() (places []string) {
	const most = 8
	counters := make([]uintptr, 64)
	frames := runtime.CallersFrames(counters[:runtime.Callers(2, counters)])
	r.mu.Lock()
	defer r.mu.Unlock()
	outermost := "scenario"
	for more := true; more && len(places) < most; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if isMachinery(frame) {
			continue
		}
		outermost = fmt.Sprintf("%s:%d", path.Base(frame.File), frame.Line)
		if !r.helpers[frame.Function] {
			places = append(places, outermost)
		}
	}
	if len(places) == 0 {
		return []string{outermost}
	}
	return places
}

func isMachinery(frame runtime.Frame) bool {
	inPackage := func(prefix string) bool { return strings.HasPrefix(frame.Function, prefix) }
	return slices.ContainsFunc(machinery, inPackage) && !strings.HasSuffix(frame.File, "_test.go")
}
