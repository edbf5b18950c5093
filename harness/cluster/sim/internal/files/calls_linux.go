package files

import (
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// Do executes a system call. The error is nil, a syscall.Errno, a [syscalls.Escape], or
// [syscalls.ErrNotHandled] if the call has nothing to do with files or memory mappings.
func (t *Table) Do(c *syscalls.Call) (uintptr, error) {
	if t.disk.config.Trace.Traces() {
		return t.doTraced(c)
	}
	return t.do(c)
}

func (t *Table) do(c *syscalls.Call) (uintptr, error) {
	switch c.Trap {
	case unix.SYS_READ, unix.SYS_WRITE, unix.SYS_READV, unix.SYS_WRITEV, unix.SYS_PREAD64, unix.SYS_PWRITE64,
		unix.SYS_PREADV, unix.SYS_PWRITEV, unix.SYS_PREADV2, unix.SYS_PWRITEV2, unix.SYS_LSEEK, unix.SYS_GETDENTS64,
		unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_SYNCFS, unix.SYS_SYNC_FILE_RANGE, unix.SYS_FADVISE64, unix.SYS_READAHEAD,
		unix.SYS_FALLOCATE, unix.SYS_FTRUNCATE, unix.SYS_FCHMOD, unix.SYS_FCHOWN, unix.SYS_FLOCK, unix.SYS_IOCTL,
		unix.SYS_CLOSE, unix.SYS_DUP, unix.SYS_DUP3, unix.SYS_FCNTL, unix.SYS_FSTAT, unix.SYS_FSTATFS, unix.SYS_FCHDIR:
		return t.callDescriptor(c)
	case unix.SYS_MMAP:
		return t.mmap(c)
	case unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MADVISE:
		return 0, t.changeMapping(c)
	case unix.SYS_MREMAP:
		return t.mremap(c)
	case unix.SYS_MSYNC:
		return 0, t.msync(pages(c.Args[0], c.Args[1]), c.Int(2), (*inode).syncData)
	case unix.SYS_MINCORE:
		return 0, markResident(c)
	case unix.SYS_MLOCK, unix.SYS_MLOCK2, unix.SYS_MUNLOCK, unix.SYS_MLOCKALL, unix.SYS_MUNLOCKALL:
		return 0, nil
	case unix.SYS_SYNC:
		_ = t.disk.syncAll() // sync reports no errors
		return 0, nil
	case unix.SYS_UMASK:
		old := t.umask
		t.umask = uint32(c.Int(0)) & 0o777
		return uintptr(old), nil
	case unix.SYS_COPY_FILE_RANGE, unix.SYS_SENDFILE, unix.SYS_SPLICE: // Go falls back to read and write
		return 0, unix.EINVAL
	case unix.SYS_STATX, unix.SYS_OPENAT2:
		return 0, unix.ENOSYS
	case unix.SYS_GETXATTR, unix.SYS_LGETXATTR, unix.SYS_FGETXATTR, unix.SYS_SETXATTR, unix.SYS_LSETXATTR, unix.SYS_FSETXATTR,
		unix.SYS_LISTXATTR, unix.SYS_LLISTXATTR, unix.SYS_FLISTXATTR, unix.SYS_REMOVEXATTR, unix.SYS_LREMOVEXATTR, unix.SYS_FREMOVEXATTR:
		return 0, unix.ENOTSUP
	}
	return t.callPath(c)
}

func result[T int | int64](value T, err error) (uintptr, error) {
	if err != nil {
		return 0, err
	}
	return uintptr(value), nil
}

// callDescriptor executes a call whose first argument is a descriptor.
func (t *Table) callDescriptor(c *syscalls.Call) (uintptr, error) {
	fd := c.Int(0)
	if fd >= syscalls.FirstSocket {
		return 0, syscalls.ErrNotHandled
	} else if isReal(fd) && !t.remote { // a remote process has none of the harness's descriptors
		return callReal(c)
	}
	f, err := t.file(fd)
	if err != nil {
		return 0, err
	}
	switch c.Trap {
	case unix.SYS_CLOSE:
		t.assign(fd, nil)
		return 0, nil
	case unix.SYS_DUP:
		return result(t.dup(f, 0))
	case unix.SYS_DUP3:
		if c.Int(1) == fd {
			return 0, unix.EINVAL
		}
		return result(t.dupOnto(f, c.Int(1)))
	case unix.SYS_FCNTL:
		return result(t.fcntl(f, c))
	case unix.SYS_FSTAT:
		return 0, f.node.stat((*unix.Stat_t)(c.Pointer(1)))
	case unix.SYS_FSTATFS:
		return 0, f.node.statfs((*unix.Statfs_t)(c.Pointer(1)))
	case unix.SYS_FCHDIR:
		return 0, t.chdir(f.node)
	}
	if f.flags&unix.O_PATH != 0 {
		return 0, unix.EBADF
	}
	return t.callFile(f, c)
}

// callFile executes a call that needs a file that was not opened with O_PATH.
func (t *Table) callFile(f *openFile, c *syscalls.Call) (uintptr, error) {
	switch c.Trap {
	case unix.SYS_READ:
		return result(f.read(c.Bytes(1), atOffset))
	case unix.SYS_WRITE:
		return result(t.write(f, c.Bytes(1), atOffset))
	case unix.SYS_READV:
		return result(f.readVectors(vectors(c), atOffset))
	case unix.SYS_WRITEV:
		return result(t.write(f, syscalls.Gather(vectors(c)), atOffset))
	case unix.SYS_PREAD64, unix.SYS_PWRITE64, unix.SYS_PREADV, unix.SYS_PWRITEV, unix.SYS_PREADV2, unix.SYS_PWRITEV2:
		return result(t.transfer(f, c))
	case unix.SYS_LSEEK:
		return result(f.seek(c.Int64(1), c.Int(2)))
	case unix.SYS_GETDENTS64:
		return result(f.readDir(c.Bytes(1)))
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		return 0, f.node.sync(0, lossy.End, c.Trap == unix.SYS_FDATASYNC)
	case unix.SYS_SYNCFS:
		if f.node.zone != dataZone {
			return 0, nil
		}
		return 0, f.node.disk.syncAll()
	case unix.SYS_SYNC_FILE_RANGE:
		const known = unix.SYNC_FILE_RANGE_WAIT_BEFORE | unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
		if c.Int64(1) < 0 || c.Int64(2) < 0 || c.Int(3)&^known != 0 {
			return 0, unix.EINVAL
		}
		return 0, nil
	case unix.SYS_FADVISE64, unix.SYS_READAHEAD:
		return 0, nil
	case unix.SYS_FALLOCATE:
		return 0, f.allocate(c.Int(1), c.Int64(2), c.Int64(3))
	case unix.SYS_FTRUNCATE:
		if !f.canWrite() {
			return 0, unix.EINVAL
		}
		return 0, f.resize(c.Int64(1))
	case unix.SYS_FCHMOD:
		return 0, f.node.chmod(uint32(c.Int(1)))
	case unix.SYS_FCHOWN:
		return 0, f.node.chown(c.Int(1), c.Int(2))
	case unix.SYS_FLOCK:
		return 0, f.flock(c.Int(1))
	}
	return 0, ioctlError(uint32(c.Args[1]))
}

// ioctlError returns the error of an ioctl on a file. Requests for terminals, block devices and reflinks fail on ext4 too.
func ioctlError(request uint32) error {
	if group := byte(request >> 8); group == 'f' || group == 'v' || group == 'X' && request&0xff == 31 { // the last is FS_IOC_FSGETXATTR
		return syscalls.Refusal{What: fmt.Sprintf("the ioctl %#x on a file", request), Err: unix.ENOTTY}
	}
	return unix.ENOTTY
}

// callPath executes a call that takes a path.
func (t *Table) callPath(c *syscalls.Call) (uintptr, error) {
	switch c.Trap {
	case unix.SYS_OPENAT:
		return result(t.open(c.Int(0), c.String(1), c.Int(2), uint32(c.Int(3))))
	case unix.SYS_MKDIRAT:
		return 0, t.mkdir(c.Int(0), c.String(1), uint32(c.Int(2)))
	case unix.SYS_MKNODAT:
		return 0, t.mknod(c.Int(0), c.String(1), uint32(c.Int(2)))
	case unix.SYS_UNLINKAT:
		return 0, t.unlink(c.Int(0), c.String(1), c.Int(2))
	case unix.SYS_RENAMEAT:
		return 0, t.rename(c.Int(0), c.String(1), c.Int(2), c.String(3), 0)
	case unix.SYS_RENAMEAT2:
		return 0, t.rename(c.Int(0), c.String(1), c.Int(2), c.String(3), c.Int(4))
	case unix.SYS_LINKAT:
		return 0, t.link(c.Int(0), c.String(1), c.Int(2), c.String(3), c.Int(4))
	case unix.SYS_SYMLINKAT:
		return 0, t.symlink(c.String(0), c.Int(1), c.String(2))
	case unix.SYS_READLINKAT:
		return result(t.readlink(c.Int(0), c.String(1), c.Bytes(2)))
	case unix.SYS_GETCWD:
		return result(t.getcwd(c.Bytes(0)))
	}
	n, err := t.subject(c)
	if err == syscalls.ErrNotHandled {
		return t.callLegacy(c)
	} else if err != nil {
		return 0, err
	}
	return 0, t.callInode(n, c)
}

// subject returns the existing file that a call of callInode refers to.
func (t *Table) subject(c *syscalls.Call) (*inode, error) {
	switch c.Trap {
	case unix.SYS_STATFS, unix.SYS_TRUNCATE, unix.SYS_CHDIR:
		return t.find(unix.AT_FDCWD, c.String(0), 0)
	case unix.SYS_FACCESSAT, unix.SYS_FCHMODAT:
		return t.find(c.Int(0), c.String(1), 0)
	case unix.SYS_NEWFSTATAT, unix.SYS_FACCESSAT2, syscalls.Fchmodat2:
		return t.find(c.Int(0), c.String(1), c.Int(3))
	case unix.SYS_FCHOWNAT:
		return t.find(c.Int(0), c.String(1), c.Int(4))
	case unix.SYS_UTIMENSAT:
		if c.Args[1] == 0 {
			return t.inodeAt(c.Int(0))
		}
		return t.find(c.Int(0), c.String(1), c.Int(3))
	}
	return nil, syscalls.ErrNotHandled
}

func (t *Table) callInode(n *inode, c *syscalls.Call) error {
	switch c.Trap {
	case unix.SYS_STATFS:
		return n.statfs((*unix.Statfs_t)(c.Pointer(1)))
	case unix.SYS_TRUNCATE:
		return n.truncate(c.Int64(1))
	case unix.SYS_CHDIR:
		return t.chdir(n)
	case unix.SYS_FACCESSAT, unix.SYS_FACCESSAT2:
		return n.access(uint32(c.Int(2)))
	case unix.SYS_FCHMODAT, syscalls.Fchmodat2:
		return n.chmod(uint32(c.Int(2)))
	case unix.SYS_FCHOWNAT:
		return n.chown(c.Int(2), c.Int(3))
	case unix.SYS_UTIMENSAT:
		return n.setTimes((*[2]unix.Timespec)(c.Pointer(2)))
	}
	return n.stat((*unix.Stat_t)(c.Pointer(2)))
}
