package command

import (
	"os/exec"
	"runtime"
	"syscall"
)

// dieWithCommand makes the kernel kill a child if this process is killed. The signal follows the thread that starts
// the child, so the goroutine keeps its thread until release is called.
func dieWithCommand(child *exec.Cmd) (release func()) {
	runtime.LockOSThread()
	child.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return runtime.UnlockOSThread
}
