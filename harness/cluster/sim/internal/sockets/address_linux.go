package sockets

import (
	"encoding/binary"
	"net/netip"
	"unsafe"

	"golang.org/x/sys/unix"
)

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
func encodeAddress(into unsafe.Pointer, length *uint32, family int, address netip.AddrPort) {
	if into == nil {
		return
	}
	var raw [unix.SizeofSockaddrInet6]byte
	size, ip := 2, address.Addr()
	binary.NativeEndian.PutUint16(raw[:], uint16(family))
	binary.BigEndian.PutUint16(raw[2:], address.Port())
	switch family {
	case unix.AF_INET:
		if size = unix.SizeofSockaddrInet4; ip.Is4() {
			*(*[4]byte)(raw[4:]) = ip.As4()
		}
	case unix.AF_INET6:
		if size = unix.SizeofSockaddrInet6; !ip.IsUnspecified() {
			*(*[16]byte)(raw[8:]) = ip.As16()
		}
	case unix.AF_NETLINK:
		size = unix.SizeofSockaddrNetlink
	}
	copy(unsafe.Slice((*byte)(into), *length), raw[:size])
	*length = uint32(size)
}
