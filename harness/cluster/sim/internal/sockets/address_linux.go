package sockets

import (
	"encoding/binary"
	"net/netip"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// An address is that of an Internet socket, or the name of a Unix domain socket.
type address struct {
	netip.AddrPort
	name string
}

// decode parses a struct sockaddr that was passed to the socket.
func (s *socket) decode(raw []byte) (a address, err error) {
	if s.family != unix.AF_UNIX {
		a.AddrPort, err = decodeAddress(raw)
		return a, err
	}
	if len(raw) < 2 || len(raw) > unix.SizeofSockaddrUnix || binary.NativeEndian.Uint16(raw) != unix.AF_UNIX {
		return a, unix.EINVAL
	}
	a.name = string(raw[2:])
	if !isAbstract(a.name) {
		a.name, _, _ = strings.Cut(a.name, "\x00")
	}
	return a, nil
}

// decodeAddress parses a struct sockaddr. IPv4 addresses within IPv6 become plain ones.
func decodeAddress(raw []byte) (netip.AddrPort, error) {
	var address netip.Addr
	switch {
	case len(raw) >= unix.SizeofSockaddrInet4 && binary.NativeEndian.Uint16(raw) == unix.AF_INET:
		address = netip.AddrFrom4([4]byte(raw[4:]))
	case len(raw) >= unix.SizeofSockaddrInet6 && binary.NativeEndian.Uint16(raw) == unix.AF_INET6:
		address = netip.AddrFrom16([16]byte(raw[8:])).Unmap()
	default:
		return netip.AddrPort{}, unix.EAFNOSUPPORT
	}
	return netip.AddrPortFrom(address, binary.BigEndian.Uint16(raw[2:])), nil
}

// encodeAddress stores a struct sockaddr of the given family, and its size in *length, which holds the
// room that there is. It does nothing if into is nil.
func encodeAddress(into unsafe.Pointer, length *uint32, family int, address address) {
	if into == nil {
		return
	}
	var raw [unix.SizeofSockaddrUnix + 1]byte // a path of the greatest length gets a zero too
	size, ip := 2, address.Addr()
	binary.NativeEndian.PutUint16(raw[:], uint16(family))
	binary.BigEndian.PutUint16(raw[2:], address.Port())
	switch family {
	case unix.AF_INET:
		size = unix.SizeofSockaddrInet4
		if ip.Is4() {
			*(*[4]byte)(raw[4:]) = ip.As4()
		}
	case unix.AF_INET6:
		size = unix.SizeofSockaddrInet6
		if !ip.IsUnspecified() {
			*(*[16]byte)(raw[8:]) = ip.As16()
		}
	case unix.AF_UNIX:
		size += copy(raw[2:], address.name)
		if address.name != "" && !isAbstract(address.name) {
			size++
		}
	case unix.AF_NETLINK:
		size = unix.SizeofSockaddrNetlink
	}
	copy(unsafe.Slice((*byte)(into), *length), raw[:size])
	*length = uint32(size)
}
