package sockets

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// listInterfaces answers the netlink requests of net.Interfaces and net.InterfaceAddrs.
func (s *socket) listInterfaces(request []byte) error {
	var header unix.NlMsghdr
	if _, err := binary.Decode(request, binary.NativeEndian, &header); err != nil {
		return unix.EINVAL
	}
	var reply []byte
	message := func(kind uint16, body any, attribute uint16, value []byte) {
		attributeSize := unix.SizeofRtAttr + len(value)
		padding := make([]byte, -attributeSize&3)
		size := unix.SizeofNlMsghdr + binary.Size(body) + attributeSize + len(padding)
		for _, part := range []any{unix.NlMsghdr{Len: uint32(size), Type: kind, Seq: header.Seq}, body, unix.RtAttr{Len: uint16(attributeSize), Type: attribute}, value, padding} {
			reply, _ = binary.Append(reply, binary.NativeEndian, part) // all parts have a fixed size
		}
	}
	for i, device := range []struct {
		name    string
		flags   uint32
		address netip.Prefix
	}{
		{"lo", unix.IFF_LOOPBACK, netip.PrefixFrom(loopback, 32)},
		{"eth0", 0, netip.PrefixFrom(s.owner.host.address, subnet.Bits())},
	} {
		switch header.Type {
		case unix.RTM_GETLINK:
			link := unix.IfInfomsg{Index: int32(i + 1), Flags: unix.IFF_UP | unix.IFF_RUNNING | device.flags}
			message(unix.RTM_NEWLINK, link, unix.IFLA_IFNAME, []byte(device.name+"\x00"))
		case unix.RTM_GETADDR:
			address := unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: uint8(device.address.Bits()), Index: uint32(i + 1)}
			message(unix.RTM_NEWADDR, address, unix.IFA_ADDRESS, device.address.Addr().AsSlice())
		case unix.RTM_GETROUTE:
		default:
			return syscalls.Escape("sent a netlink request")
		}
	}
	message(unix.NLMSG_DONE, int32(0), 0, nil)
	s.enqueue(datagram{payload: reply})
	return nil
}
