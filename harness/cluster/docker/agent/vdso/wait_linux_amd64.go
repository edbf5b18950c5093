package vdso

import (
	"errors"
	"unsafe"

	"golang.org/x/sys/unix"
)

// errChildExited ends an attempt to stop a node whose first process has exited.
var errChildExited = errors.New("the node has exited")

// childInfo is siginfo_t as waitid fills it in.
type childInfo struct {
	_, _, code, _  int32
	tid, _, status int32
	_              [100]byte
}

const codeTrapped = 4 // CLD_TRAPPED

// drain handles all pending stops and exits of traced threads. It does not reap
// t.child, whose zombie then hides the events of other threads.
func (t *tracer) drain() {
	for !t.childExited {
		next := pollTracee(unix.P_ALL, 0, unix.WSTOPPED|unix.WEXITED|unix.WNOWAIT)
		switch tid := int(next.tid); {
		case tid == 0:
			return
		case next.code == codeTrapped:
			// Without WEXITED, this cannot reap a thread that was killed meanwhile.
			if stop := pollTracee(unix.P_PID, tid, unix.WSTOPPED); stop.tid != 0 {
				t.handleStop(tid, unix.WaitStatus(stop.status<<8|0x7f))
			}
		case tid == t.child:
			t.childExited = true
		default:
			pollTracee(unix.P_PID, tid, unix.WEXITED)
			t.handleEnd(tid)
		}
	}
}

// pollTracee returns an event of a thread that the calling thread traces, or
// the zero childInfo.
//
// WNOTHREAD alone would also match children that another goroutine started on
// this thread before the tracer locked it. WCLONE excludes those, and tracees
// match regardless of it (since Linux 4.7).
func pollTracee(idType, id, options int) childInfo {
	for {
		var info childInfo
		err := unix.Waitid(idType, id, (*unix.Siginfo)(unsafe.Pointer(&info)), options|unix.WNOHANG|unix.WCLONE|unix.WNOTHREAD, nil)
		if !errors.Is(err, unix.EINTR) {
			return info
		}
	}
}
