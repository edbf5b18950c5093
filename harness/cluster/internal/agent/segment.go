package agent

import (
	"encoding/binary"
	"math"
	"net/netip"
	"slices"
)

// A flow identifies a TCP connection among the packets that arrive at a node.
type flow struct {
	peer netip.AddrPort
	port uint16 // the node's own
}

// parseSegment returns the connection of an IPv4 packet with a TCP segment, and the size of its payload.
func parseSegment(packet []byte) (_ flow, payload int, ok bool) {
	if len(packet) < ipHeader || packet[ipProtocol] != tcp {
		return flow{}, 0, false
	}
	start, end := int(packet[0]&15)*4, int(binary.BigEndian.Uint16(packet[ipLength:]))
	if start < ipHeader || start+tcpHeader > end || end > len(packet) {
		return flow{}, 0, false
	}
	segment, from := packet[start:end], netip.AddrFrom4([4]byte(packet[ipAddresses:]))
	f := flow{netip.AddrPortFrom(from, binary.BigEndian.Uint16(segment)), binary.BigEndian.Uint16(segment[2:])}
	return f, len(segment) - int(segment[tcpOffset]>>4)*4, true
}

// asReset returns a reset with the addresses and the sequence number of a packet that parseSegment accepts. Its receiver
// expects that number, and so drops the connection. The sender gets a reset when it sends the segment again.
func asReset(packet []byte) []byte {
	const ipChecksum, tcpFlags, reset, acknowledges = 10, 13, 1 << 2, 1 << 4
	start := int(packet[0]&15) * 4
	changed := slices.Clone(packet[:start+tcpHeader])
	segment := changed[start:]
	segment[tcpOffset], segment[tcpFlags] = tcpHeader/4<<4, reset|acknowledges
	repairChecksum(changed, segment, tcpChecksum)

	binary.BigEndian.PutUint16(changed[ipLength:], uint16(len(changed)))
	binary.BigEndian.PutUint16(changed[ipChecksum:], 0)
	sum := addWords(0, changed[:start])
	for sum > math.MaxUint16 {
		sum = sum>>16 + sum&math.MaxUint16
	}
	binary.BigEndian.PutUint16(changed[ipChecksum:], ^uint16(sum))
	return changed
}
