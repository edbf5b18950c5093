package sockets

import (
	"net/netip"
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
		if room := totalLength(vectors); size > room {
			size, message.Flags = room, unix.MSG_TRUNC
		}
		encodeAddress(unsafe.Pointer(message.Name), &message.Namelen, s.family, from)
		return uintptr(size), nil
	}
	size, from, err := s.receive(c.Bytes(1), flags&unix.MSG_PEEK != 0)
	if err == nil && c.Trap == unix.SYS_RECVFROM {
		encodeAddress(c.Pointer(4), (*uint32)(c.Pointer(5)), s.family, from)
	}
	return uintptr(min(size, c.Int(2))), err
}

// scatter receives into several buffers. With MSG_TRUNC, the size is that of the whole datagram.
func (s *socket) scatter(vectors []unix.Iovec, flags int) (size int, from netip.AddrPort, err error) {
	buffer := make([]byte, totalLength(vectors))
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
	var payload, address []byte
	switch c.Trap {
	case unix.SYS_WRITE:
		payload = c.Bytes(1)
	case unix.SYS_SENDTO:
		payload, address = c.Bytes(1), c.Bytes(4)
	case unix.SYS_WRITEV:
		payload = gather(unsafe.Slice((*unix.Iovec)(c.Pointer(1)), c.Int(2)))
	case unix.SYS_SENDMSG:
		message := (*unix.Msghdr)(c.Pointer(1))
		payload, address = gather(unsafe.Slice(message.Iov, message.Iovlen)), unsafe.Slice(message.Name, message.Namelen)
	}
	var to netip.AddrPort
	if len(address) > 0 && s.kind == unix.SOCK_DGRAM && s.family != unix.AF_NETLINK {
		var err error
		if to, err = decodeAddress(address); err != nil {
			return 0, err
		}
	}
	n, err := s.send(payload, to)
	return uintptr(n), err
}

func gather(vectors []unix.Iovec) []byte {
	buffer := make([]byte, 0, totalLength(vectors))
	for _, vector := range vectors {
		buffer = append(buffer, unsafe.Slice(vector.Base, vector.Len)...)
	}
	return buffer
}

func totalLength(vectors []unix.Iovec) (total int) {
	for _, vector := range vectors {
		total += int(vector.Len)
	}
	return total
}

// messageFlags returns a call's MSG_ flags, if it has any.
func messageFlags(c *syscalls.Call) int {
	switch c.Trap {
	case unix.SYS_RECVFROM, unix.SYS_SENDTO:
		return c.Int(3)
	case unix.SYS_RECVMSG, unix.SYS_SENDMSG:
		return c.Int(2)
	}
	return 0
}
