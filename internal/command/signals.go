package command

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// signalPatience is how long a command may take to undo its faults, remove its clusters and check what it has recorded.
const signalPatience = 2 * time.Minute

// untilSignal returns a context that a signal ends. If stop has not been called within the patience after that, giveUp is.
// The processes that guard each cluster then clean up, as they do after SIGKILL.
func untilSignal(patience time.Duration, giveUp func()) (_ context.Context, stop func()) {
	ctx, release := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	stopped := make(chan struct{})
	context.AfterFunc(ctx, func() {
		signal.Reset(os.Interrupt) // A second Ctrl-C ends the program at once. Of the other signals, timeout sends two.
		select {
		case <-stopped:
		case <-time.After(patience):
			giveUp()
		}
	})
	return ctx, func() {
		close(stopped)
		release()
	}
}
