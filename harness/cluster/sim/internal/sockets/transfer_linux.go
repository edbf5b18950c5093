package sockets

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// receiveCall executes read, readv, recvfrom or recvmsg.
func (s *socket) receiveCall(c *syscalls.Call) (uintptr, error) {
	flags := messageFlags(c)
	switch c.Trap {
	case unix.SYS_READV:
		size, _, err := s.scatter(unsafe.Slice((*unix.Iovec)(c.Pointer(1)), c.Int(2)), 0)
		return uintptr(size), err
	case unix.SYS_RECVMSG:
		message := (*unix.Msghdr)(c.Pointer(1))
		vectors := unsafe.Slice(message.Iov, message.Iovlen)
		size, from, err := s.scatter(vectors, flags|unix.MSG_TRUNC)
		if err != nil {
			return 0, err
		}
		message.Controllen, message.Flags = 0, 0
		if room := syscalls.TotalLength(vectors); size > room {
			size, message.Flags = room, unix.MSG_TRUNC
		}
		s.encodeSender(unsafe.Pointer(message.Name), &message.Namelen, from)
		return uintptr(size), nil
	}
	size, from, err := s.receive(c.Bytes(1), flags&unix.MSG_PEEK != 0)
	if err == nil && c.Trap == unix.SYS_RECVFROM {
		s.encodeSender(c.Pointer(4), (*uint32)(c.Pointer(5)), from)
	}
	if err == nil && flags&unix.MSG_WAITALL != 0 && s.stream != nil && !s.nonblocking && size > 0 && size < c.Int(2) {
		err = syscalls.Imitation("MSG_WAITALL")
	}
	if flags&unix.MSG_TRUNC != 0 && s.owner.traced {
		return uintptr(size), err
	}
	return uintptr(min(size, c.Int(2))), err
}

// encodeSender is like encodeAddress, but a Unix domain socket without a name has no address at all.
func (s *socket) encodeSender(into unsafe.Pointer, length *uint32, from address) {
	if s.family != unix.AF_UNIX || from.name != "" {
		encodeAddress(into, length, s.family, from)
	} else if into != nil {
		*length = 0
	}
}

// scatter receives into several buffers. With MSG_TRUNC, the size is that of the whole datagram.
func (s *socket) scatter(vectors []unix.Iovec, flags int) (size int, from address, err error) {
	buffer := make([]byte, syscalls.TotalLength(vectors))
	size, from, err = s.receive(buffer, flags&unix.MSG_PEEK != 0)
	rest := buffer[:min(size, len(buffer))]
	if flags&unix.MSG_TRUNC == 0 {
		size = len(rest)
	}
	for _, vector := range vectors {
		rest = rest[copy(unsafe.Slice(vector.Base, vector.Len), rest):]
	}
	return size, from, err
}

// sendCall executes write, writev, sendto or sendmsg.
func (s *socket) sendCall(c *syscalls.Call) (uintptr, error) {
	var payload, raw []byte
	switch c.Trap {
	case unix.SYS_WRITE:
		payload = c.Bytes(1)
	case unix.SYS_SENDTO:
		payload, raw = c.Bytes(1), c.Bytes(4)
	case unix.SYS_WRITEV:
		payload = syscalls.Gather(unsafe.Slice((*unix.Iovec)(c.Pointer(1)), c.Int(2)))
	case unix.SYS_SENDMSG:
		message := (*unix.Msghdr)(c.Pointer(1))
		if s.family == unix.AF_UNIX && message.Controllen > 0 {
			return 0, syscalls.Escape("passed descriptors or credentials over a Unix domain socket")
		}
		payload, raw = syscalls.Gather(unsafe.Slice(message.Iov, message.Iovlen)), unsafe.Slice(message.Name, message.Namelen)
	}
	if messageFlags(c)&unix.MSG_FASTOPEN != 0 {
		return 0, syscalls.Refusal{What: "to send with MSG_FASTOPEN", Err: unix.EOPNOTSUPP}
	}
	var to address
	if len(raw) > 0 && s.kind == unix.SOCK_DGRAM && s.family != unix.AF_NETLINK {
		var err error
		if to, err = s.decode(raw); err != nil {
			return 0, err
		}
	}
	n, err := s.send(payload, to)
	return uintptr(n), err
}

// firstMessage executes recvmmsg or sendmmsg, which may transfer fewer messages than they are given.
func (t *Table) firstMessage(s *socket, c *syscalls.Call) (count uintptr, mode int, err error) {
	if c.Int(2) == 0 {
		return 0, 0, nil
	}
	one := syscalls.Call{Trap: unix.SYS_SENDMSG, Args: [6]uintptr{c.Args[0], c.Args[1], c.Args[3]}, Stack: c.Stack}
	if c.Trap == unix.SYS_RECVMMSG {
		one.Trap = unix.SYS_RECVMSG
	}
	size, mode, err := t.onSocket(s, &one)
	if err == nil {
		*(*uint32)(unsafe.Add(c.Pointer(1), unix.SizeofMsghdr)) = uint32(size) // the other field of struct mmsghdr
	}
	return 1, mode, err
}

// messageFlags returns a call's MSG_ flags, if it has any.
func messageFlags(c *syscalls.Call) int {
	switch c.Trap {
	case unix.SYS_RECVFROM, unix.SYS_SENDTO, unix.SYS_RECVMMSG, unix.SYS_SENDMMSG:
		return c.Int(3)
	case unix.SYS_RECVMSG, unix.SYS_SENDMSG:
		return c.Int(2)
	}
	return 0
}
