package process

import (
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// groupLeader makes a process group.
func groupLeader() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// awaitExit returns when the child has ended, and leaves it to be reaped.
// waitid is of no use here: it returns for a stopped child, too (go.dev/issue/19314).
func awaitExit(pid int) {
	queue, err := unix.Kqueue()
	for err != nil { // too many open files: they come and go
		time.Sleep(10 * time.Millisecond)
		queue, err = unix.Kqueue()
	}
	defer unix.Close(queue)
	unix.CloseOnExec(queue)
	var exit unix.Kevent_t
	unix.SetKevent(&exit, pid, unix.EVFILT_PROC, unix.EV_ADD|unix.EV_ONESHOT)
	exit.Fflags = unix.NOTE_EXIT
	changes, events := []unix.Kevent_t{exit}, make([]unix.Kevent_t, 1)
	for {
		// Any error but EINTR is ESRCH: it has ended already.
		if _, err := unix.Kevent(queue, changes, events, nil); err != unix.EINTR {
			return
		}
	}
}

// stopped reports whether the process is stopped.
func stopped(pid int) bool {
	const sstop = 4 // SSTOP of <sys/proc.h>
	info, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	return err == nil && info.Proc.P_stat == sstop
}

// groupRuns reports whether a process of the group is left.
func groupRuns(group int) bool { return unix.Kill(-group, 0) == nil }

// allProcesses returns the numbers of this user's.
func allProcesses() (pids []int) {
	all, _ := unix.SysctlKinfoProcSlice("kern.proc.uid", unix.Geteuid())
	return xslices.Map(all, func(info unix.KinfoProc) int { return int(info.Proc.P_pid) })
}

// environment returns a process's arguments and variables, each between two zeros.
func environment(pid int) []byte {
	text, _ := unix.SysctlRaw("kern.procargs2", pid)
	return append(text, 0)
}
