package stopsignal

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// Runs implements [Node].
func (Host) Runs(id int) bool {
	const zombie = 5 // SZOMB of <sys/proc.h>
	info, err := unix.SysctlKinfoProc("kern.proc.pid", id)
	return err == nil && info.Proc.P_stat != zombie
}

func describe(id int, signal syscall.Signal) Process {
	info, err := unix.SysctlKinfoProc("kern.proc.pid", id)
	if err != nil {
		return Process{ID: id}
	}
	name := unix.ByteSliceToString(info.Proc.P_comm[:])
	return Process{ID: id, Parent: int(info.Eproc.Ppid), Name: name, Handles: info.Proc.P_sigcatch&(1<<(signal-1)) != 0}
}
