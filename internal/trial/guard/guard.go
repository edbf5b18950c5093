// Package guard calls the code of targets, workloads and faults, which may panic or ignore its context.
package guard

import (
	"context"
	"errors"
	"fmt"
	"path"
	"runtime"
	"strings"
	"time"
)

// Grace is how long a call may run past its deadline before it is abandoned.
const Grace = 100 * time.Millisecond

// A Panic is the error of a call that panicked.
type Panic struct {
	What  string // such as "the target's Ready"
	Value any
	Stack string
}

func (p *Panic) Error() string {
	return fmt.Sprintf("%s panicked: %s (%s)", p.What, strings.Join(strings.Fields(fmt.Sprint(p.Value)), " "), p.Stack)
}

// A Guard ends a trial when a call panics, so that everything is closed.
type Guard struct {
	Fail     func(error)              // ends the trial
	Describe func(what string) string // returns the user's name for a call
	Logf     func(format string, arguments ...any)
}

// Recover turns a panic into the error *err and ends the trial. It does the same, with ErrGoexit, if the goroutine
// is exiting. It must be deferred directly.
func (g *Guard) Recover(what string, err *error) {
	if value := recover(); value != nil {
		*err = g.Panicked(what, value)
		return
	}
	caller, _, _, _ := runtime.Caller(1)
	if runtime.FuncForPC(caller).Name() == "runtime.Goexit" {
		*err = ErrGoexit
		g.Fail(ErrGoexit)
	}
}

// ErrGoexit is the error of a call that ended its goroutine.
var ErrGoexit = errors.New("the test's code ended its goroutine, as t.Fatal and t.Skip do")

// Panicked ends the trial because of a value that the caller has just recovered, and returns the error.
func (g *Guard) Panicked(what string, value any) error {
	err := &Panic{g.Describe(what), value, Stack()}
	g.Fail(err)
	return err
}

// Do is [Call] for a function that returns only an error.
func (g *Guard) Do(ctx context.Context, what string, call func(context.Context) error) error {
	_, err := Call(ctx, g, what, func(ctx context.Context) (struct{}, error) { return struct{}{}, call(ctx) })
	return err
}

// Call runs call in a new goroutine. It abandons a call that has not returned soon after ctx ends.
func Call[T any](ctx context.Context, g *Guard, what string, call func(context.Context) (T, error)) (T, error) {
	type answer struct {
		value T
		err   error
	}
	answers := make(chan answer, 1)
	go func() {
		var a answer
		defer func() { answers <- a }()
		defer g.Recover(what, &a.err)
		a.value, a.err = call(ctx)
	}()
	select {
	case a := <-answers:
		return a.value, a.err
	case <-ctx.Done():
	}
	timer := time.NewTimer(Grace)
	defer timer.Stop()
	select {
	case a := <-answers:
		return a.value, a.err
	case <-timer.C:
	}
	described := g.Describe(what)
	g.Logf("%s ignored context cancellation; abandoning the call", described)
	var none T
	return none, fmt.Errorf("%s ignored context cancellation and has not returned: %w", described, context.Cause(ctx))
}

// Stack returns the innermost calls of the current panic on one line.
func Stack() string {
	const most = 5
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	var calls []string
	for panicking := false; len(calls) < most; {
		frame, more := frames.Next()
		ours := strings.HasPrefix(frame.Function, "runtime.")
		panicking = panicking || frame.Function == "runtime.gopanic"
		if panicking && !ours {
			calls = append(calls, fmt.Sprintf("%s %s:%d", path.Base(frame.Function), path.Base(frame.File), frame.Line))
		}
		if !more {
			break
		}
	}
	return strings.Join(calls, " < ")
}
