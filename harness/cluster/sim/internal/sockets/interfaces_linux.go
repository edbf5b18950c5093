package sockets

import (
	"encoding/binary"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// An attribute follows the fixed part of a netlink message; see rtnetlink(7). Its value has a fixed size.
type attribute struct {
	kind  uint16
	value any
}

// A dump is the reply to a netlink request.
type dump struct {
	sequence uint32
	bytes    []byte
}

func (d *dump) add(kind uint16, body any, attributes ...attribute) {
	start := len(d.bytes)
	parts := []any{unix.NlMsghdr{Type: kind, Flags: unix.NLM_F_MULTI, Seq: d.sequence}, body}
	for _, a := range attributes {
		size := unix.SizeofRtAttr + binary.Size(a.value)
		parts = append(parts, unix.RtAttr{Len: uint16(size), Type: a.kind}, a.value, make([]byte, -size&3))
	}
	for _, part := range parts {
		d.bytes, _ = binary.Append(d.bytes, binary.NativeEndian, part) // all parts have a fixed size
	}
	binary.NativeEndian.PutUint32(d.bytes[start:], uint32(len(d.bytes)-start))
}

// A host has two interfaces, as in a container. These are their indexes.
const lo, eth0 = 1, 2

// An Interface is a network device.
type Interface struct {
	Name     string
	link     unix.IfInfomsg
	mtu      uint32
	hardware []byte
	address  netip.Prefix
}

// Interfaces returns those of the table's host.
func (t *Table) Interfaces() []Interface {
	const up = unix.IFF_UP | unix.IFF_RUNNING
	own := t.host.address
	return []Interface{
		{"lo", unix.IfInfomsg{Type: unix.ARPHRD_LOOPBACK, Index: lo, Flags: up | unix.IFF_LOOPBACK}, 65536, make([]byte, 6), netip.PrefixFrom(loopback, 8)},
		{"eth0", unix.IfInfomsg{Type: unix.ARPHRD_ETHER, Index: eth0, Flags: up | unix.IFF_BROADCAST | unix.IFF_MULTICAST}, 1500, append([]byte{2, 0}, own.AsSlice()...), netip.PrefixFrom(own, subnet.Bits())},
	}
}

// Describe returns what an ioctl of netdevice(7) stores after the name in struct ifreq, or nil for an unknown request.
func (i Interface) Describe(request uint32) []byte {
	number := func(n uint32) []byte { return binary.NativeEndian.AppendUint32(nil, n) }
	address, hostBits := binary.BigEndian.Uint32(i.address.Addr().AsSlice()), ^uint32(0)>>i.address.Bits()
	switch request {
	case unix.SIOCGIFINDEX, unix.SIOCGIFNAME:
		return number(uint32(i.link.Index))
	case unix.SIOCGIFFLAGS:
		return number(i.link.Flags)
	case unix.SIOCGIFMTU:
		return number(i.mtu)
	case unix.SIOCGIFHWADDR:
		return append(binary.NativeEndian.AppendUint16(nil, i.link.Type), i.hardware...)
	case unix.SIOCGIFNETMASK:
		address = ^hostBits
	case unix.SIOCGIFBRDADDR:
		address |= hostBits
	case unix.SIOCGIFADDR:
	default:
		return nil
	}
	return binary.BigEndian.AppendUint32(number(unix.AF_INET), address)
}

// listInterfaces answers the netlink requests for interfaces, addresses and routes.
func (s *socket) listInterfaces(request []byte) error {
	var header unix.NlMsghdr
	if _, err := binary.Decode(request, binary.NativeEndian, &header); err != nil {
		return unix.EINVAL
	}
	reply, own, bits := dump{sequence: header.Seq}, s.owner.host.address.As4(), uint8(subnet.Bits())
	switch header.Type {
	case unix.RTM_GETLINK:
		for _, i := range s.owner.Interfaces() {
			reply.add(unix.RTM_NEWLINK, i.link, attribute{unix.IFLA_IFNAME, []byte(i.Name + "\x00")}, attribute{unix.IFLA_MTU, i.mtu}, attribute{unix.IFLA_ADDRESS, i.hardware})
		}
	case unix.RTM_GETADDR:
		reply.add(unix.RTM_NEWADDR, unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: 8, Scope: unix.RT_SCOPE_HOST, Index: lo},
			attribute{unix.IFA_ADDRESS, loopback.As4()}, attribute{unix.IFA_LOCAL, loopback.As4()})
		reply.add(unix.RTM_NEWADDR, unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: bits, Index: eth0},
			attribute{unix.IFA_ADDRESS, own}, attribute{unix.IFA_LOCAL, own})
	case unix.RTM_GETROUTE:
		route, device := unix.RtMsg{Family: unix.AF_INET, Table: unix.RT_TABLE_MAIN, Type: unix.RTN_UNICAST}, attribute{unix.RTA_OIF, uint32(eth0)}
		reply.add(unix.RTM_NEWROUTE, route, attribute{unix.RTA_GATEWAY, Address(gatewayNumber).As4()}, device)
		route.Dst_len, route.Scope = bits, unix.RT_SCOPE_LINK
		reply.add(unix.RTM_NEWROUTE, route, attribute{unix.RTA_DST, subnet.Addr().As4()}, attribute{unix.RTA_PREFSRC, own}, device)
	case unix.RTM_GETNEIGH:
	default:
		return syscalls.Escape("sent a netlink request")
	}
	reply.add(unix.NLMSG_DONE, int32(0))
	s.enqueue(datagram{payload: reply.bytes})
	return nil
}

// Routes returns the text of /proc/net/route.
func Routes() string {
	hex := func(a netip.Addr) uint32 { return binary.NativeEndian.Uint32(a.AsSlice()) }
	return fmt.Sprintf("Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n"+
		"eth0\t00000000\t%08X\t0003\t0\t0\t0\t00000000\t0\t0\t0\neth0\t%08X\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n",
		hex(Address(gatewayNumber)), hex(subnet.Addr()))
}
