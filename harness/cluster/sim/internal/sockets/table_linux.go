package sockets

import (
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// A Table holds the sockets of one process.
type Table struct {
	stack  *Stack
	host   *host
	node   bool
	route  Route
	traced bool // see SetTraced

	files       FileSystem // nil until AllowUnix
	credentials unix.Ucred
}

// NewTable returns the table of a new process on a node, or of cluster.Clients.
func (s *Stack) NewTable(name cluster.Node) *Table {
	return &Table{stack: s, host: s.named(name), node: name != cluster.Clients}
}

// Release closes all sockets, as the kernel does for a process that ends.
// A node's descriptors then share one closed socket, because its own refer to the whole process.
func (t *Table) Release() {
	dead := &socket{endpoint: &endpoint{owner: t}, closed: true}
	for _, fd := range slices.Sorted(maps.Keys(t.stack.sockets)) {
		s := t.stack.sockets[fd]
		if s.owner != t || s.closed {
			continue
		}
		s.close(false)
		if t.node {
			t.stack.sockets[fd] = dead
		}
	}
}

// add gives a new socket a number. The flags may include SOCK_NONBLOCK.
func (t *Table) add(s *socket, flags int) uintptr {
	s.nonblocking = flags&unix.SOCK_NONBLOCK != 0
	return t.number(s)
}

func (t *Table) number(s *socket) uintptr {
	fd := syscalls.FirstSocket + t.stack.opened
	t.stack.opened++
	t.stack.sockets[fd] = s
	return uintptr(fd)
}

// kindOf returns the type of a socket without its flags.
func kindOf(flags int) int { return flags &^ (unix.SOCK_NONBLOCK | unix.SOCK_CLOEXEC) }

// Do executes a system call. The error is nil, a syscall.Errno, a [syscalls.Escape], or
// [syscalls.ErrNotHandled] if the call has nothing to do with sockets.
func (t *Table) Do(c *syscalls.Call) (uintptr, error) {
	switch c.Trap {
	case unix.SYS_SOCKET:
		return t.socket(c.Int(0), c.Int(1), c.Int(2))
	case unix.SYS_SOCKETPAIR:
		return 0, t.socketpair(c.Int(0), c.Int(1), c.Int(2), (*[2]int32)(c.Pointer(3)))
	case unix.SYS_PIPE2, syscalls.Pipe:
		if c.Trap == unix.SYS_PIPE2 && c.Int(1)&unix.O_NONBLOCK != 0 { // only splice needs these, and falls back to copying
			return 0, unix.ENOSYS
		}
		t.pair(unix.SOCK_STREAM, (*[2]int32)(c.Pointer(0)))
		return 0, nil
	}
	if c.Args[0] < syscalls.FirstSocket || c.Args[0] > syscalls.LastSocket {
		return 0, syscalls.ErrNotHandled
	}
	s := t.stack.sockets[c.Int(0)]
	if s == nil {
		return 0, unix.EBADF
	}
	if s.owner != t {
		return 0, syscalls.Escape(fmt.Sprintf("used a socket of another process (%s), probably through a global variable", s.owner.host.name))
	}
	for {
		result, mode, err := t.onSocket(s, c)
		s.readiness.Until = 0
		if err != unix.EAGAIN && err != unix.EINPROGRESS || s.nonblocking || t.traced || messageFlags(c)&unix.MSG_DONTWAIT != 0 {
			return result, err
		}
		if s.poll(mode, true) != hooks.PollOK {
			return 0, unix.EBADF
		}
		if err == unix.EINPROGRESS {
			return 0, errorOf(s.takeFailure(0))
		}
	}
}

func errorOf(errno unix.Errno) error {
	if errno == 0 {
		return nil
	}
	return errno
}

func (t *Table) socket(family, flags, protocol int) (uintptr, error) {
	kind := kindOf(flags)
	switch internet := family == unix.AF_INET || family == unix.AF_INET6; {
	case internet && protocol == unix.IPPROTO_MPTCP:
		return 0, unix.EPROTONOSUPPORT // package net falls back to TCP
	case internet && kind == unix.SOCK_STREAM && (protocol == 0 || protocol == unix.IPPROTO_TCP):
	case internet && kind == unix.SOCK_DGRAM && (protocol == 0 || protocol == unix.IPPROTO_UDP):
	case family == unix.AF_NETLINK && protocol == unix.NETLINK_ROUTE:
	case family == unix.AF_UNIX:
		if err := t.checkUnix(kind, protocol); err != nil {
			return 0, err
		}
	default:
		return 0, syscalls.Escape(fmt.Sprintf("opened a raw socket (family %d, type %d, protocol %d)", family, kind, protocol))
	}
	return t.add(t.newSocket(family, kind), flags), nil
}

// onSocket executes a call whose first argument is s. If that would block, mode is what it waits for.
func (t *Table) onSocket(s *socket, c *syscalls.Call) (result uintptr, mode int, err error) {
	switch c.Trap {
	case unix.SYS_READ, unix.SYS_READV, unix.SYS_RECVFROM, unix.SYS_RECVMSG:
		result, err = s.receiveCall(c)
		return result, 'r', err
	case unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_SENDTO, unix.SYS_SENDMSG:
		result, err = s.sendCall(c)
		return result, 'w', err
	case unix.SYS_RECVMMSG, unix.SYS_SENDMMSG:
		return t.firstMessage(s, c)
	case unix.SYS_ACCEPT, unix.SYS_ACCEPT4:
		accepted, err := s.accept()
		if err != nil {
			return 0, 'r', err
		}
		encodeAddress(c.Pointer(1), (*uint32)(c.Pointer(2)), accepted.family, address{accepted.remote, accepted.peerName})
		if c.Trap == unix.SYS_ACCEPT {
			return t.add(accepted, 0), 0, nil
		}
		return t.add(accepted, c.Int(3)), 0, nil
	case unix.SYS_CLOSE:
		s.close(false)
		delete(t.stack.sockets, c.Int(0))
		return 0, 0, nil
	case unix.SYS_DUP:
		return t.number(s.open()), 0, nil
	case unix.SYS_FCNTL:
		result, err = s.control(c.Int(1), c.Int(2))
		return result, 0, err
	}
	return 0, 'w', s.configure(c)
}

// configure executes the calls that have no result.
func (s *socket) configure(c *syscalls.Call) error {
	switch c.Trap {
	case unix.SYS_BIND, unix.SYS_CONNECT:
		if s.family == unix.AF_NETLINK {
			return nil
		}
		switch to, err := s.decode(c.Bytes(1)); {
		case err != nil:
			return err
		case s.family == unix.AF_UNIX && s.owner.files == nil: // a pipe
			return unix.ENOTSOCK
		case c.Trap == unix.SYS_BIND && s.family == unix.AF_UNIX:
			return s.bindUnix(to.name)
		case c.Trap == unix.SYS_BIND:
			return s.bind(to.AddrPort)
		case s.family == unix.AF_UNIX:
			return s.connectUnix(to.name)
		default:
			return s.connect(to.AddrPort)
		}
	case unix.SYS_LISTEN:
		return s.listen(c.Int(1))
	case unix.SYS_SHUTDOWN:
		return s.shutdown(c.Int(1))
	case unix.SYS_GETSOCKNAME:
		encodeAddress(c.Pointer(1), (*uint32)(c.Pointer(2)), s.family, address{s.local, s.name})
	case unix.SYS_GETPEERNAME:
		hasPeer := s.remote.IsValid() || s.peer != nil
		connecting := s.cancelConnect != nil
		if !hasPeer || connecting || s.hasEnded() {
			return unix.ENOTCONN
		}
		encodeAddress(c.Pointer(1), (*uint32)(c.Pointer(2)), s.family, address{s.remote, s.peerName})
	case unix.SYS_SETSOCKOPT:
		return s.setOption(c.Int(1), c.Int(2), c.Bytes(3))
	case unix.SYS_GETSOCKOPT:
		return s.option(c)
	case unix.SYS_FSTAT:
		*(*unix.Stat_t)(c.Pointer(1)) = unix.Stat_t{Mode: unix.S_IFSOCK | 0o777, Nlink: 1}
	case unix.SYS_SENDFILE, unix.SYS_SPLICE, unix.SYS_COPY_FILE_RANGE, unix.SYS_FSYNC:
		return unix.EINVAL // Go falls back to read and write
	case unix.SYS_LSEEK:
		return unix.ESPIPE
	case unix.SYS_IOCTL:
		return unix.ENOTTY
	default:
		return syscalls.Unsupported(c.Trap)
	}
	return nil
}

// control implements fcntl.
func (s *socket) control(command, argument int) (uintptr, error) {
	switch command {
	case unix.F_GETFL:
		if s.nonblocking {
			return unix.O_RDWR | unix.O_NONBLOCK, nil
		}
		return unix.O_RDWR, nil
	case unix.F_SETFL:
		s.nonblocking = argument&unix.O_NONBLOCK != 0
	case unix.F_DUPFD, unix.F_DUPFD_CLOEXEC:
		return s.owner.number(s.open()), nil
	}
	return 0, nil
}
