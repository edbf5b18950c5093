package files

import (
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// callLegacy executes the calls that newer architectures lack. Go makes a few, and C libraries the rest.
func (t *Table) callLegacy(c *syscalls.Call) (uintptr, error) {
	as := func(trap uintptr, args ...uintptr) (uintptr, error) {
		modern := syscalls.Call{Trap: trap, Stack: c.Stack}
		copy(modern.Args[:], args)
		return t.Do(&modern)
	}
	const cwd = ^uintptr(-unix.AT_FDCWD - 1) // AT_FDCWD in two's complement
	switch a := c.Args; c.Trap {
	case unix.SYS_OPEN:
		return as(unix.SYS_OPENAT, cwd, a[0], a[1], a[2])
	case unix.SYS_CREAT:
		return as(unix.SYS_OPENAT, cwd, a[0], unix.O_CREAT|unix.O_WRONLY|unix.O_TRUNC, a[1])
	case unix.SYS_ACCESS:
		return as(unix.SYS_FACCESSAT, cwd, a[0], a[1])
	case unix.SYS_MKDIR:
		return as(unix.SYS_MKDIRAT, cwd, a[0], a[1])
	case unix.SYS_MKNOD:
		return as(unix.SYS_MKNODAT, cwd, a[0], a[1])
	case unix.SYS_RMDIR:
		return as(unix.SYS_UNLINKAT, cwd, a[0], unix.AT_REMOVEDIR)
	case unix.SYS_UNLINK:
		return as(unix.SYS_UNLINKAT, cwd, a[0])
	case unix.SYS_RENAME:
		return as(unix.SYS_RENAMEAT, cwd, a[0], cwd, a[1])
	case unix.SYS_LINK:
		return as(unix.SYS_LINKAT, cwd, a[0], cwd, a[1])
	case unix.SYS_SYMLINK:
		return as(unix.SYS_SYMLINKAT, a[0], cwd, a[1])
	case unix.SYS_READLINK:
		return as(unix.SYS_READLINKAT, cwd, a[0], a[1], a[2])
	case unix.SYS_CHMOD:
		return as(unix.SYS_FCHMODAT, cwd, a[0], a[1])
	case unix.SYS_CHOWN:
		return as(unix.SYS_FCHOWNAT, cwd, a[0], a[1], a[2])
	case unix.SYS_LCHOWN:
		return as(unix.SYS_FCHOWNAT, cwd, a[0], a[1], a[2], unix.AT_SYMLINK_NOFOLLOW)
	case unix.SYS_STAT:
		return as(unix.SYS_NEWFSTATAT, cwd, a[0], a[1])
	case unix.SYS_LSTAT:
		return as(unix.SYS_NEWFSTATAT, cwd, a[0], a[1], unix.AT_SYMLINK_NOFOLLOW)
	case unix.SYS_DUP2:
		if c.Int(0) == c.Int(1) {
			_, err := t.file(c.Int(0))
			return result(c.Int(0), err)
		}
		return as(unix.SYS_DUP3, a[0], a[1])
	case unix.SYS_UTIME:
		var times *[2]unix.Timeval
		if given := (*unix.Utimbuf)(c.Pointer(1)); given != nil {
			times = &[2]unix.Timeval{{Sec: given.Actime}, {Sec: given.Modtime}}
		}
		return 0, t.utimes(unix.AT_FDCWD, c.String(0), times)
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
