package sockets

import (
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// An optionName identifies a socket option or a control message.
type optionName struct{ level, name int }

// tunings are the options that only tune a real network, with their defaults. A socket stores them for getsockopt.
var tunings = [...]struct {
	optionName
	initial int32
}{
	{optionName{unix.SOL_SOCKET, unix.SO_BROADCAST}, 0},
	{optionName{unix.SOL_SOCKET, unix.SO_PRIORITY}, 0},
	{optionName{unix.SOL_SOCKET, unix.SO_BUSY_POLL}, 0},
	{optionName{unix.SOL_SOCKET, unix.SO_INCOMING_NAPI_ID}, 0},
	{optionName{unix.SOL_SOCKET, unix.SO_OOBINLINE}, 0},
	{optionName{unix.IPPROTO_IP, unix.IP_TOS}, 0},
	{optionName{unix.IPPROTO_IP, unix.IP_TTL}, 64},
	{optionName{unix.IPPROTO_IP, unix.IP_MTU_DISCOVER}, 1},
	{optionName{unix.IPPROTO_IP, unix.IP_RECVERR}, 0},
	{optionName{unix.IPPROTO_IP, unix.IP_MULTICAST_TTL}, 1},
	{optionName{unix.IPPROTO_IP, unix.IP_MULTICAST_LOOP}, 1},
	{optionName{unix.IPPROTO_IP, unix.IP_MULTICAST_ALL}, 1},
	{optionName{unix.IPPROTO_IP, unix.IP_BIND_ADDRESS_NO_PORT}, 0},
	{optionName{unix.IPPROTO_IPV6, unix.IPV6_TCLASS}, 0},
	{optionName{unix.IPPROTO_IPV6, unix.IPV6_UNICAST_HOPS}, 64},
	{optionName{unix.IPPROTO_IPV6, unix.IPV6_MTU_DISCOVER}, 1},
	{optionName{unix.IPPROTO_IPV6, unix.IPV6_DONTFRAG}, 0},
	{optionName{unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_HOPS}, 1},
	{optionName{unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_LOOP}, 1},
	{optionName{unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_ALL}, 1},
	{optionName{unix.IPPROTO_TCP, unix.TCP_MAXSEG}, segmentSize},
	{optionName{unix.IPPROTO_TCP, unix.TCP_CORK}, 0},
	{optionName{unix.IPPROTO_TCP, unix.TCP_QUICKACK}, 1},
	{optionName{unix.IPPROTO_TCP, unix.TCP_DEFER_ACCEPT}, 0},
	{optionName{unix.IPPROTO_TCP, unix.TCP_FASTOPEN}, 0},
	{optionName{unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT}, 0},
	{optionName{unix.IPPROTO_UDP, udpGRO}, 0},
}

// segmentSize is the payload of a TCP packet on Ethernet.
const segmentSize = 1448

func defaultTunings() (values [len(tunings)]int32) {
	for i, t := range tunings {
		values[i] = t.initial
	}
	return values
}

// tuning returns the value of one of tunings, or nil.
func (o *options) tuning(name optionName) *int32 {
	for i, t := range tunings {
		if t.optionName == name {
			return &o.tunings[i]
		}
	}
	return nil
}

// imitated has the names of the common options that are accepted without their effect.
var imitated = [...]struct {
	optionName
	text string
	off  bool // it is zero by default, and then has no effect on Linux either
}{
	{optionName{unix.SOL_SOCKET, unix.SO_BINDTODEVICE}, "SO_BINDTODEVICE", true},
	{optionName{unix.SOL_SOCKET, unix.SO_DEBUG}, "SO_DEBUG", true},
	{optionName{unix.SOL_SOCKET, unix.SO_DONTROUTE}, "SO_DONTROUTE", true},
	{optionName{unix.SOL_SOCKET, unix.SO_MARK}, "SO_MARK", true},
	{optionName{unix.SOL_SOCKET, unix.SO_PASSCRED}, "SO_PASSCRED", true},
	{optionName{unix.SOL_SOCKET, unix.SO_RCVLOWAT}, "SO_RCVLOWAT", false},
	{optionName{unix.SOL_SOCKET, unix.SO_RCVTIMEO}, "SO_RCVTIMEO", true},
	{optionName{unix.SOL_SOCKET, unix.SO_SNDTIMEO}, "SO_SNDTIMEO", true},
	{optionName{unix.SOL_SOCKET, unix.SO_TIMESTAMP}, "SO_TIMESTAMP", true},
	{optionName{unix.SOL_SOCKET, unix.SO_ZEROCOPY}, "SO_ZEROCOPY", true},
	{optionName{unix.IPPROTO_IP, unix.IP_ADD_MEMBERSHIP}, "IP_ADD_MEMBERSHIP", false},
	{optionName{unix.IPPROTO_IP, unix.IP_FREEBIND}, "IP_FREEBIND", true},
	{optionName{unix.IPPROTO_IP, unix.IP_PKTINFO}, "IP_PKTINFO", true},
	{optionName{unix.IPPROTO_IP, unix.IP_RECVOPTS}, "IP_RECVOPTS", true},
	{optionName{unix.IPPROTO_IP, unix.IP_RECVORIGDSTADDR}, "IP_RECVORIGDSTADDR", true},
	{optionName{unix.IPPROTO_IP, unix.IP_RECVTOS}, "IP_RECVTOS", true},
	{optionName{unix.IPPROTO_IP, unix.IP_RECVTTL}, "IP_RECVTTL", true},
	{optionName{unix.IPPROTO_IP, unix.IP_TRANSPARENT}, "IP_TRANSPARENT", true},
	{optionName{unix.IPPROTO_IPV6, unix.IPV6_JOIN_GROUP}, "IPV6_JOIN_GROUP", false},
	{optionName{unix.IPPROTO_IPV6, unix.IPV6_RECVHOPLIMIT}, "IPV6_RECVHOPLIMIT", true},
	{optionName{unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO}, "IPV6_RECVPKTINFO", true},
	{optionName{unix.IPPROTO_IPV6, unix.IPV6_RECVTCLASS}, "IPV6_RECVTCLASS", true},
	{optionName{unix.IPPROTO_TCP, unix.TCP_CONGESTION}, "TCP_CONGESTION", false},
	{optionName{unix.IPPROTO_TCP, unix.TCP_INQ}, "TCP_INQ", true},
	{optionName{unix.IPPROTO_TCP, unix.TCP_SYNCNT}, "TCP_SYNCNT", false},
}

// imitation returns the error for an option that is not simulated, or nil if the option stays off. The value is nil
// for getsockopt, whose zero is wrong only after a setsockopt that has been reported.
func (n optionName) imitation(value []byte) error {
	isSet := slices.ContainsFunc(value, func(b byte) bool { return b != 0 })
	for _, known := range imitated {
		if known.optionName != n {
			continue
		}
		if known.off && !isSet {
			return nil
		}
		return syscalls.Imitation("the socket option " + known.text)
	}
	return syscalls.Imitation("the socket option " + strconv.Itoa(n.name) + " of level " + strconv.Itoa(n.level))
}

// tcpInfo returns TCP_INFO. The state is true, and the rest describes an idle connection.
func (s *socket) tcpInfo() unix.TCPInfo {
	const established, connecting, writesShut, closed, peerEnded, listening = 1, 2, 5, 7, 8, 10
	info := unix.TCPInfo{State: closed, Rto: 200_000, Rtt: 500, Rttvar: 250, Pmtu: 1500, Snd_cwnd: 10, Snd_mss: segmentSize, Rcv_mss: segmentSize, Advmss: segmentSize}
	switch {
	case s.listening:
		info.State, info.Unacked, info.Sacked = listening, uint32(len(s.incoming)), uint32(s.backlog)
	case s.cancelConnect != nil:
		info.State = connecting
	case s.stream != nil:
		switch state := s.stream.State(); {
		case state.Failure != nil, state.Ended && state.WritesShut:
		case state.Ended:
			info.State = peerEnded
		case state.WritesShut:
			info.State = writesShut
		default:
			info.State = established
		}
	}
	return info
}
