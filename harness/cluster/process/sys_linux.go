package process

import (
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/proc"
)

// groupLeader makes a process group, and dies with the thread that forks.
func groupLeader() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// awaitExit returns when the child has ended, and leaves it to be reaped.
func awaitExit(pid int) {
	const trapped = 4 // CLD_TRAPPED
	for {
		var info unix.Siginfo
		switch err := unix.Waitid(unix.P_PID, pid, &info, unix.WEXITED|unix.WNOWAIT, nil); {
		case err == unix.EINTR:
		case err == nil && info.Code == trapped:
			// While the clock is wrong, the kernel also reports stops that the tracer is about to handle.
			time.Sleep(time.Millisecond)
		default:
			return
		}
	}
}

// stopped reports whether every thread of the process is stopped, or will stop before its next
// instruction. A parent in vfork stays in state D for as long as its child is stopped.
func stopped(pid int) bool {
	states := proc.ThreadStates(pid)
	return states != "" && strings.Trim(states, "TtDZX") == ""
}

// groupRuns reports whether a process of the group is left. A zombie does not
// count: in a container, there is often nobody who would reap it. But one with
// threads is only its main thread's, while the others still hold its sockets.
func groupRuns(group int) bool {
	if unix.Kill(-group, 0) != nil {
		return false
	}
	return slices.ContainsFunc(proc.All(), func(pid int) bool {
		s := proc.StatOf(pid)
		return s.Group == group && (s.Threads > 1 || !s.IsDead())
	})
}

// allProcesses returns their numbers.
func allProcesses() []int { return proc.All() }

// environment returns a process's variables, each between two zeros; nothing if it
// is a zombie, or another user's.
func environment(pid int) []byte {
	return append([]byte{0}, proc.Read(pid, "environ")...)
}
