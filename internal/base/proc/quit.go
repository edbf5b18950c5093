package proc

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// ErrNone is the error if no process would print its stack traces.
var ErrNone = errors.New("the node has no Go or Java process")

// Quit sends SIGQUIT to those of the processes that are Go or Java programs. A Go program exits afterwards. Others are
// spared, because they would dump core or shut down.
func Quit(pids []int) error {
	err := ErrNone
	for _, pid := range pids {
		if printsStacks(pid) && syscall.Kill(pid, syscall.SIGQUIT) == nil {
			err = nil
		}
	}
	return err
}

// printsStacks looks only at what any user may read. The executable and the mappings of a process are hidden from the agent of
// a container, which has fewer capabilities than its target.
func printsStacks(pid int) bool {
	const (
		sigquit  = 1 << (syscall.SIGQUIT - 1)
		realTime = 0xfffffffc_00000000 // signals 35 to 64, which Go's runtime catches
	)
	caught := Caught(pid)
	return caught&sigquit != 0 && (caught&realTime == realTime || isJava(pid))
}

// isJava reports whether a process has the usual name of a JVM, or HotSpot's thread for VM operations.
func isJava(pid int) bool {
	names, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/comm", pid)) // the pattern is valid
	return slices.ContainsFunc(names, func(path string) bool {
		name, _ := os.ReadFile(path)
		return string(name) == "java\n" || string(name) == "VM Thread\n"
	})
}
