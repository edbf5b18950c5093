package gotest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"testing"
	"time"
)

var errInterrupted = errors.New("the test was interrupted")

// signalDelivery is how long a signal may take to end this process.
const signalDelivery = time.Second

// interruptible is held for reading by each call that still has to report its result.
var interruptible sync.RWMutex

// UntilInterrupt returns a context that ends at SIGINT or SIGTERM. The caller reports what it has found by then, and
// calls done. After a signal, that waits for the parallel tests to do the same, and then lets the signal end the
// process. A second signal ends it at once.
func UntilInterrupt(parent context.Context) (ctx context.Context, done func()) {
	interruptible.RLock()
	ctx, cancel := context.WithCancelCause(parent)
	signals := make(chan os.Signal, 1)
	for _, s := range []os.Signal{syscall.SIGINT, syscall.SIGTERM} {
		if !signal.Ignored(s) {
			signal.Notify(signals, s)
		}
	}
	received := make(chan os.Signal, 1)
	go func() {
		s, ok := <-signals
		if ok {
			signal.Stop(signals)
			cancel(errInterrupted)
		}
		received <- s
	}()
	return ctx, func() {
		signal.Stop(signals)
		close(signals)
		s, interrupted := (<-received).(syscall.Signal)
		cancel(nil)
		interruptible.RUnlock()
		if interrupted {
			interruptible.Lock()
			defer interruptible.Unlock()
			_ = syscall.Kill(os.Getpid(), s) // The test goes on if it has a handler of its own.
			time.Sleep(signalDelivery)
		}
	}
}

// PrintIfInterrupted prints a message that the test is about to log, if a signal will end the process before package
// testing prints the log. The context is that of [UntilInterrupt].
func PrintIfInterrupted(ctx context.Context, t testing.TB, message string) {
	if errors.Is(context.Cause(ctx), errInterrupted) && !testing.Verbose() {
		fmt.Printf("\n%s was interrupted\n%s\n", t.Name(), message)
	}
}
