package logs

import (
	"context"
	"os"
	"os/signal"

	"golang.org/x/sys/unix"
)

// A lease blocks whoever opens a file for writing, until it is released. See F_SETLEASE in fcntl(2).
type lease struct {
	file    *os.File
	signals chan os.Signal // of any lease that is being broken
}

// takeLease creates the file and leases it. It returns nil if it cannot, as on some network file systems.
func takeLease(path string) *lease {
	file, err := os.OpenFile(path, os.O_RDONLY|os.O_CREATE, 0o666)
	if err != nil {
		return nil
	}
	l := &lease{file, make(chan os.Signal, 1)}
	signal.Notify(l.signals, unix.SIGIO)
	if _, err := unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_RDLCK); err != nil {
		l.release()
		return nil
	}
	return l
}

// awaitBreak reports whether a process has begun to open the file before ctx ended.
func (l *lease) awaitBreak(ctx context.Context) bool {
	for {
		select {
		case <-ctx.Done():
			return false
		case <-l.signals:
			if kind, _ := unix.FcntlInt(l.file.Fd(), unix.F_GETLEASE, 0); kind != unix.F_RDLCK {
				return true
			}
		}
	}
}

// release does nothing if l is nil.
func (l *lease) release() {
	if l != nil {
		_, _ = unix.FcntlInt(l.file.Fd(), unix.F_SETLEASE, unix.F_UNLCK) // a child that is being forked shares the descriptor
		_ = l.file.Close()
		signal.Stop(l.signals)
	}
}
