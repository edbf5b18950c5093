//go:build amd64 || arm64

package vdso

import (
	"errors"
	"os"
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
// the zero childInfo. WNOTHREAD excludes the children of this program's other
// threads, and this thread has none (see expendableThread).
func pollTracee(idType, id, options int) childInfo {
	for {
		var info childInfo
		err := unix.Waitid(idType, id, (*unix.Siginfo)(unsafe.Pointer(&info)), options|unix.WNOHANG|unix.WALL|unix.WNOTHREAD, nil)
		if !errors.Is(err, unix.EINTR) {
			return info
		}
	}
}

// expendableThread reports whether a tracer may use and then end the calling
// thread. Go never ends the main thread. If another goroutine started children
// on this one, the tracer would reap them, and its end would trigger their Pdeathsig.
func expendableThread() bool {
	err := unix.Waitid(unix.P_ALL, 0, nil, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT|unix.WALL|unix.WNOTHREAD, nil)
	return err != nil && unix.Gettid() != os.Getpid()
}
