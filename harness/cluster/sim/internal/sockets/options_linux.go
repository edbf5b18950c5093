package sockets

import (
	"cmp"
	"encoding/binary"
	"math"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

const (
	// streamBuffer is what getsockopt reports for a buffer that was not set, and the largest Unix datagram.
	streamBuffer = 1 << 20
	// defaultBuffer is the default of net.core.rmem_default and rmem_max, and minBuffer is SOCK_MIN_RCVBUF.
	defaultBuffer, minBuffer = 212992, 2304
)

// options are the socket options that are stored; see socket(7), tcp(7) and ipv6(7). An accepted socket
// inherits them. Others are imitated.
type options struct {
	reuseAddress, reusePort, v6Only, keepAlive int32 // 0 or 1
	noDelay                                    int32 // likewise, and only for getsockopt
	keepIdle, keepInterval                     int32 // seconds
	keepCount                                  int32
	userTimeout                                int32 // milliseconds
	receiveBuffer                              int32 // of a datagram socket, in bytes
	linger                                     unix.Linger
	reportedSend, reportedReceive              int32 // the buffers for getsockopt, or 0
	packetInfo, packetInfo6                    int32 // 0 or 1
	segment                                    int32 // bytes
	tunings                                    [len(tunings)]int32
}

var defaultOptions = options{keepIdle: 7200, keepInterval: 75, keepCount: 9, receiveBuffer: defaultBuffer, tunings: defaultTunings()}

// find returns an integer option and its valid range, or nil. The range is empty for a Boolean.
func (o *options) find(level, name int) (value *int32, least, most int32) {
	const maxKeepTime, maxKeepCount = 32767, 127 // include/net/tcp.h
	switch [2]int{level, name} {
	case [2]int{unix.SOL_SOCKET, unix.SO_REUSEADDR}:
		return &o.reuseAddress, 0, 0
	case [2]int{unix.SOL_SOCKET, unix.SO_REUSEPORT}:
		return &o.reusePort, 0, 0
	case [2]int{unix.SOL_SOCKET, unix.SO_KEEPALIVE}:
		return &o.keepAlive, 0, 0
	case [2]int{unix.IPPROTO_IPV6, unix.IPV6_V6ONLY}:
		return &o.v6Only, 0, 0
	case [2]int{unix.IPPROTO_TCP, unix.TCP_NODELAY}:
		return &o.noDelay, 0, 0
	case [2]int{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE}:
		return &o.keepIdle, 1, maxKeepTime
	case [2]int{unix.IPPROTO_TCP, unix.TCP_KEEPINTVL}:
		return &o.keepInterval, 1, maxKeepTime
	case [2]int{unix.IPPROTO_TCP, unix.TCP_KEEPCNT}:
		return &o.keepCount, 1, maxKeepCount
	case [2]int{unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT}:
		return &o.userTimeout, 0, 1<<31 - 1
	case [2]int{unix.IPPROTO_IP, unix.IP_PKTINFO}:
		return &o.packetInfo, 0, 0
	case [2]int{unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO}:
		return &o.packetInfo6, 0, 0
	case [2]int{unix.IPPROTO_UDP, udpSegment}:
		return &o.segment, 0, math.MaxUint16
	}
	return o.tuning(optionName{level, name}), math.MinInt32, math.MaxInt32
}

func (o *options) timeouts() Timeouts {
	return Timeouts{
		Idle: time.Duration(o.keepAlive*o.keepIdle) * time.Second, Interval: time.Duration(o.keepInterval) * time.Second,
		Probes: int(o.keepCount), User: time.Duration(o.userTimeout) * time.Millisecond,
	}
}

// resetsOnClose reports whether SO_LINGER is on with a time of zero.
func (o *options) resetsOnClose() bool { return o.linger.Onoff != 0 && o.linger.Linger == 0 }

// setOption implements setsockopt.
func (s *socket) setOption(level, name int, raw []byte) error {
	field, least, most := s.options.find(level, name)
	isLinger, isBuffer := level == unix.SOL_SOCKET && name == unix.SO_LINGER, level == unix.SOL_SOCKET && (name == unix.SO_RCVBUF || name == unix.SO_SNDBUF)
	needsControl := field == &s.options.packetInfo || field == &s.options.packetInfo6
	switch {
	case level == unix.SOL_NETLINK:
		return nil
	case field == nil && !isLinger && !isBuffer, needsControl && !s.owner.traced:
		return optionName{level, name}.imitation(raw)
	case level == unix.IPPROTO_IP && len(raw) == 1:
		raw = binary.NativeEndian.AppendUint32(nil, uint32(raw[0]))
	}
	if len(raw) < 4 || isLinger && len(raw) < unix.SizeofLinger {
		return unix.EINVAL
	}
	before := s.options.timeouts()
	switch value := int32(binary.NativeEndian.Uint32(raw)); {
	case isLinger:
		s.options.linger = unix.Linger{Onoff: value, Linger: int32(binary.NativeEndian.Uint32(raw[4:]))}
	case isBuffer && name == unix.SO_SNDBUF:
		s.options.reportedSend = max(2*int32(min(uint32(value), streamBuffer)), 2*minBuffer)
	case isBuffer: // the kernel doubles it
		s.options.receiveBuffer = max(2*int32(min(uint32(value), defaultBuffer)), minBuffer)
		s.options.reportedReceive = max(2*int32(min(uint32(value), streamBuffer)), minBuffer)
	case most == 0:
		*field = int32(min(uint32(value), 1))
	case value < least || value > most:
		return unix.EINVAL
	default:
		*field = value
	}
	if after := s.options.timeouts(); after != before && s.isTCP() && s.stream != nil {
		s.stream.SetTimeouts(after)
	}
	return nil
}

// option implements getsockopt. Unknown options are zero.
func (s *socket) option(c *syscalls.Call) error {
	size := *(*uint32)(c.Pointer(4))
	clear(unsafe.Slice((*byte)(c.Pointer(3)), size))
	if size < 4 {
		return nil
	}
	name := optionName{c.Int(1), c.Int(2)}
	switch field, _, _ := s.options.find(name.level, name.name); {
	case field == &s.options.segment && !s.owner.traced: // QUIC libraries would go on to send it in control messages
		return syscalls.Refusal{What: "the socket option UDP_SEGMENT", Err: unix.ENOPROTOOPT}
	case field != nil:
		*(*int32)(c.Pointer(3)) = *field
		return nil
	case name == optionName{unix.IPPROTO_TCP, unix.TCP_INFO}:
		info := s.tcpInfo()
		copied := copy(unsafe.Slice((*byte)(c.Pointer(3)), size), (*[unsafe.Sizeof(info)]byte)(unsafe.Pointer(&info))[:])
		*(*uint32)(c.Pointer(4)) = uint32(copied)
		return syscalls.Imitation("the statistics of TCP_INFO")
	case name.level != unix.SOL_SOCKET:
		return name.imitation(nil)
	}
	switch value := (*int32)(c.Pointer(3)); c.Int(2) {
	case unix.SO_ERROR:
		s.admitDatagrams()
		if s.owner.traced && s.stream != nil && !s.broken && s.stream.State().Failure != nil { // poll has reported it
			s.failure, s.broken = errnoOf(s.stream.State().Failure), true
		}
		*value = int32(s.takeFailure(0))
	case unix.SO_TYPE:
		*value = int32(s.kind)
	case unix.SO_DOMAIN:
		*value = int32(s.family)
	case unix.SO_ACCEPTCONN:
		if s.listening {
			*value = 1
		}
	case unix.SO_LINGER:
		if size >= unix.SizeofLinger {
			*(*unix.Linger)(c.Pointer(3)) = s.options.linger
		}
	case unix.SO_PEERCRED:
		if s.peer != nil {
			copy(unsafe.Slice((*byte)(c.Pointer(3)), size), (*[unix.SizeofUcred]byte)(unsafe.Pointer(&s.peer.credentials))[:])
		}
	case unix.SO_PROTOCOL:
		if s.isTCP() {
			*value = unix.IPPROTO_TCP
		} else if s.isInternet() {
			*value = unix.IPPROTO_UDP
		}
	case unix.SO_SNDBUF:
		*value = cmp.Or(s.options.reportedSend, streamBuffer)
	case unix.SO_RCVBUF:
		*value = cmp.Or(s.options.reportedReceive, streamBuffer)
		if s.kind == unix.SOCK_DGRAM {
			*value = s.options.receiveBuffer
		}
	default:
		return name.imitation(nil)
	}
	return nil
}
