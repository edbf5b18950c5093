package sockets

import (
	"cmp"
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"
)

// udpSegment and udpGRO are UDP_SEGMENT and UDP_GRO, which older versions of golang.org/x/sys lack.
const udpSegment, udpGRO = 103, 104

// A sendControl has the control messages of one datagram.
type sendControl struct {
	segment int32      // 0 for that of the socket
	source  netip.Addr // or invalid
}

// SetControl applies control messages to what a UDP socket sends next. Those that it does not know set fields of a header that
// the network lacks.
func (t *Table) SetControl(fd int, messages []unix.SocketControlMessage) error {
	var next sendControl
	for _, m := range messages {
		switch name := (optionName{int(m.Header.Level), int(m.Header.Type)}); {
		case name == optionName{unix.IPPROTO_UDP, udpSegment} && len(m.Data) >= 2:
			next.segment = int32(binary.NativeEndian.Uint16(m.Data))
		case name == optionName{unix.IPPROTO_IP, unix.IP_PKTINFO} && len(m.Data) >= unix.SizeofInet4Pktinfo:
			next.source = netip.AddrFrom4([4]byte(m.Data[4:]))
		case name == optionName{unix.IPPROTO_IPV6, unix.IPV6_PKTINFO} && len(m.Data) >= unix.SizeofInet6Pktinfo:
			next.source = netip.AddrFrom16([16]byte(m.Data)).Unmap()
		}
	}
	if next.source.IsUnspecified() {
		next.source = netip.Addr{}
	}
	if next.source.IsValid() && !t.host.isLocal(next.source) {
		return unix.ENETUNREACH
	}
	t.own(fd).nextSend = next
	return nil
}

// sendSegments sends one datagram or, with UDP_SEGMENT, several.
func (s *socket) sendSegments(p []byte, to netip.AddrPort) error {
	const maxSegments = 128
	defer func() { s.nextSend = sendControl{} }()
	size := int(cmp.Or(s.nextSend.segment, s.options.segment))
	if size == 0 || len(p) <= size || len(p) > maxDatagram {
		return s.sendDatagram(p, to)
	}
	if len(p) > size*maxSegments {
		return unix.EINVAL
	}
	for at := 0; at < len(p); at += size {
		if err := s.sendDatagram(p[at:min(at+size, len(p))], to); err != nil {
			return err
		}
	}
	return nil
}

// Control returns the control messages of the last datagram that a socket has read.
func (t *Table) Control(fd int) (messages []byte) {
	const loopbackIndex, ethernetIndex = 1, 2
	s := t.own(fd)
	to, index := s.lastDestination, int32(ethernetIndex)
	if to.IsLoopback() {
		index = loopbackIndex
	}
	if s.options.packetInfo6 != 0 && to.IsValid() {
		messages = unix.PktInfo6(&unix.Inet6Pktinfo{Addr: to.As16(), Ifindex: uint32(index)})
	}
	if s.options.packetInfo != 0 && to.Is4() {
		messages = append(messages, unix.PktInfo4(&unix.Inet4Pktinfo{Ifindex: index, Spec_dst: to.As4(), Addr: to.As4()})...)
	}
	return messages
}
