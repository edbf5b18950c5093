package command

import (
	"os"
	"syscall"
	"testing"
	"time"
)

func TestSignalEndsACommandThatHangs(t *testing.T) {
	gaveUp := make(chan struct{})
	ctx, stop := untilSignal(time.Millisecond, func() { close(gaveUp) })
	defer stop()
	if err := syscall.Kill(os.Getpid(), syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	<-ctx.Done()
	<-gaveUp
}
