package logs

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/proc"
)

// stopPatience limits the wait for the processes in the queue of a lease to stop.
const stopPatience = time.Second

// replace moves the leased file from path to used, and leaves it to one process. The path has a leased file at all
// times. It returns the new lease, or nil if it has not moved the file.
func (l *lease) replace(path, used string) *lease {
	var info unix.Stat_t
	if l == nil || unix.Fstat(int(l.file.Fd()), &info) != nil {
		return nil
	}
	spare := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".next")
	defer os.Remove(spare)
	next := takeLease(spare)
	if next == nil || unix.Chmod(spare, info.Mode) != nil || os.Link(path, used) != nil || os.Rename(spare, path) != nil {
		next.release()
		_ = os.Remove(used) // It may not exist.
		return nil
	}
	redirectWaiters(info.Ino)
	return next
}

// redirectWaiters makes all but one of the processes that are opening a leased file look up its path again. The
// kernel repeats an open that a stop has interrupted.
func redirectWaiters(inode uint64) {
	waiting := waiters(inode)
	var stopped []int
	for _, pid := range waiting {
		if pid != waiting[0] && pid != os.Getpid() && unix.Kill(pid, unix.SIGSTOP) == nil {
			stopped = append(stopped, pid)
		}
	}
	// That a process has left the queue proves nothing: it is also woken when the one before it leaves, and then opens
	// the old file if it is continued before it has run.
	runs := func(pid int) bool { return strings.Trim(proc.ThreadStates(pid), "TtZX") != "" }
	for began := time.Now(); slices.ContainsFunc(stopped, runs) && time.Since(began) < stopPatience; {
		time.Sleep(time.Millisecond)
	}
	for _, pid := range stopped {
		_ = unix.Kill(pid, unix.SIGCONT) // It may have been killed.
	}
}

// waiters returns the processes of this PID namespace that wait for our lease on a file. The kernel lists them thus:
//
//	1: LEASE  BREAKING  UNLCK 20 fe:00:1234 0 EOF
//	1: -> LEASE  BREAKER   WRITE 21 <none>:0 0 EOF
func waiters(inode uint64) (pids []int) {
	locks, _ := os.ReadFile("/proc/locks") // Without it, the processes share the file.
	ours := false
	for line := range strings.Lines(string(locks)) {
		switch fields := strings.Fields(line); {
		case len(fields) < 6:
		case fields[1] != "->":
			ours = fields[1] == "LEASE" && fields[4] == strconv.Itoa(os.Getpid()) && strings.HasSuffix(fields[5], fmt.Sprint(":", inode))
		case ours:
			if pid, _ := strconv.Atoi(fields[5]); pid > 0 {
				pids = append(pids, pid)
			}
		}
	}
	return pids
}
