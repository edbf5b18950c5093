package files

import (
	"math"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// lockInterval is the virtual time between the attempts of a blocked request for a lock.
const lockInterval = time.Millisecond

// A lock is an advisory lock on the bytes from start up to end. Locks of flock cover the imaginary
// byte -1, so they do not interact with those of fcntl.
type lock struct {
	owner      any // an *openFile, or the *Table of the process that has a POSIX lock
	start, end int64
	kind       int16 // F_RDLCK, F_WRLCK or, in a request, F_UNLCK
}

func (l lock) overlaps(other lock) bool { return l.start < other.end && other.start < l.end }

// conflict returns a lock that prevents the request, or nil.
func (n *inode) conflict(request lock) *lock {
	for i, held := range n.locks {
		if request.kind != unix.F_UNLCK && held.owner != request.owner && held.overlaps(request) &&
			(held.kind == unix.F_WRLCK || request.kind == unix.F_WRLCK) {
			return &n.locks[i]
		}
	}
	return nil
}

// setLock replaces what the owner holds in the range of the request.
func (n *inode) setLock(request lock) {
	var locks []lock
	for _, held := range n.locks {
		if held.owner != request.owner || !held.overlaps(request) {
			locks = append(locks, held)
			continue
		}
		if held.start < request.start {
			locks = append(locks, lock{held.owner, held.start, request.start, held.kind})
		}
		if held.end > request.end {
			locks = append(locks, lock{held.owner, request.end, held.end, held.kind})
		}
	}
	if request.kind != unix.F_UNLCK {
		locks = append(locks, request)
	}
	n.locks = locks
}

func (n *inode) unlockAll(owner any) {
	n.locks = slices.DeleteFunc(n.locks, func(l lock) bool { return l.owner == owner })
}

func (f *openFile) acquire(request lock, wait bool) error {
	for f.node.conflict(request) != nil {
		if !wait {
			return unix.EAGAIN
		}
		time.Sleep(lockInterval)
		if f.descriptors == 0 {
			return unix.EBADF
		}
	}
	f.node.setLock(request)
	return nil
}

func (f *openFile) flock(how int) error {
	request := lock{owner: f, start: -1, end: 0, kind: unix.F_UNLCK}
	f.node.setLock(request) // as in Linux, converting a lock first releases it
	switch how &^ unix.LOCK_NB {
	case unix.LOCK_SH:
		request.kind = unix.F_RDLCK
	case unix.LOCK_EX:
		request.kind = unix.F_WRLCK
	case unix.LOCK_UN:
	default:
		return unix.EINVAL
	}
	return f.acquire(request, how&unix.LOCK_NB == 0)
}

// lockRange executes the locking commands of fcntl.
func (f *openFile) lockRange(process *Table, command int, arg *unix.Flock_t) error {
	request, err := f.parseLock(arg)
	if err != nil {
		return err
	}
	request.owner = process
	if command == unix.F_OFD_GETLK || command == unix.F_OFD_SETLK || command == unix.F_OFD_SETLKW {
		request.owner = f
	}
	switch {
	case command == unix.F_GETLK || command == unix.F_OFD_GETLK:
		arg.Type = unix.F_UNLCK
		if held := f.node.conflict(request); held != nil {
			*arg = unix.Flock_t{Type: held.kind, Start: held.start, Pid: -1}
			if holder, ok := held.owner.(*Table); ok {
				arg.Pid = holder.pid
			}
			if held.end != math.MaxInt64 {
				arg.Len = held.end - held.start
			}
		}
		return nil
	case request.kind == unix.F_RDLCK && !f.canRead(), request.kind == unix.F_WRLCK && !f.canWrite():
		return unix.EBADF
	}
	return f.acquire(request, command == unix.F_SETLKW || command == unix.F_OFD_SETLKW)
}

func (f *openFile) parseLock(arg *unix.Flock_t) (lock, error) {
	if arg == nil {
		return lock{}, unix.EFAULT
	}
	request := lock{start: arg.Start, end: math.MaxInt64, kind: arg.Type}
	switch arg.Whence {
	case unix.SEEK_CUR:
		request.start += f.offset
	case unix.SEEK_END:
		request.start += f.node.size()
	}
	if arg.Len < 0 {
		request.start, request.end = request.start+arg.Len, request.start
	} else if arg.Len > 0 && arg.Len < math.MaxInt64-request.start {
		request.end = request.start + arg.Len
	}
	if request.start < 0 || arg.Type != unix.F_RDLCK && arg.Type != unix.F_WRLCK && arg.Type != unix.F_UNLCK {
		return lock{}, unix.EINVAL
	}
	return request, nil
}
