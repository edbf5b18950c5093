//go:build amd64 || arm64

package vdso

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/proc"
)

// nodeThreads returns the process of every thread in this PID namespace, but
// those of PID 1 and of this program.
func nodeThreads() (map[int]int, error) {
	threads := make(map[int]int)
	pids, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}
	for _, entry := range pids {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil || pid == 1 || pid == os.Getpid() {
			continue
		}
		tids, err := os.ReadDir(filepath.Join("/proc", entry.Name(), "task"))
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, unix.ESRCH) {
			return nil, err
		}
		for _, entry := range tids {
			if tid, err := strconv.Atoi(entry.Name()); err == nil {
				threads[tid] = pid
			}
		}
	}
	return threads, nil
}

// alive tells whether a process still has a program, which a zombie has not.
func alive(pid int) bool {
	_, err := os.Readlink(filepath.Join("/proc", strconv.Itoa(pid), "exe"))
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, unix.ESRCH)
}

// statusField returns a number of /proc/TID/status, or 0.
func statusField(tid int, field string) int {
	n, _ := strconv.Atoi(proc.Status(tid, field))
	return n
}

// programCounter returns where a thread that does not run will go on.
func programCounter(tid int) (int64, error) {
	fields := strings.Fields(proc.Read(tid, "syscall"))
	if len(fields) == 0 {
		return 0, fmt.Errorf("thread %d has exited", tid)
	}
	return strconv.ParseInt(fields[len(fields)-1], 0, 64)
}

func name(pid int) string {
	return fmt.Sprintf("process %d (%s)", pid, proc.StatOf(pid).Name)
}
