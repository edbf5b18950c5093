package files

import (
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// callLegacy executes the calls that newer architectures lack and that Go still makes on amd64.
func (t *Table) callLegacy(c *syscalls.Call) (uintptr, error) {
	switch c.Trap {
	case unix.SYS_DUP2:
		if c.Int(0) == c.Int(1) {
			_, err := t.file(c.Int(0))
			return result(c.Int(0), err)
		}
		return t.Do(&syscalls.Call{Trap: unix.SYS_DUP3, Args: [6]uintptr{c.Args[0], c.Args[1]}})
	case unix.SYS_STAT, unix.SYS_LSTAT:
		flags := 0
		if c.Trap == unix.SYS_LSTAT {
			flags = unix.AT_SYMLINK_NOFOLLOW
		}
		n, err := t.find(unix.AT_FDCWD, c.String(0), flags)
		if err != nil {
			return 0, err
		}
		return 0, n.stat((*unix.Stat_t)(c.Pointer(1)))
	case unix.SYS_LCHOWN:
		n, err := t.find(unix.AT_FDCWD, c.String(0), unix.AT_SYMLINK_NOFOLLOW)
		if err != nil {
			return 0, err
		}
		return 0, n.chown(c.Int(1), c.Int(2))
	case unix.SYS_UTIMES:
		return 0, t.utimes(unix.AT_FDCWD, c.String(0), (*[2]unix.Timeval)(c.Pointer(1)))
	case unix.SYS_FUTIMESAT:
		return 0, t.utimes(c.Int(0), c.String(1), (*[2]unix.Timeval)(c.Pointer(2)))
	}
	return 0, syscalls.ErrNotHandled
}

func (t *Table) utimes(dirfd int, name string, times *[2]unix.Timeval) error {
	n, err := t.find(dirfd, name, 0)
	if err != nil {
		return err
	}
	if times == nil {
		return n.setTimes(nil)
	}
	return n.setTimes(&[2]unix.Timespec{unix.NsecToTimespec(times[0].Nano()), unix.NsecToTimespec(times[1].Nano())})
}
