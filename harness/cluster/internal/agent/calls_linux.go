package agent

import (
	"encoding/binary"
	"math"
	"net/netip"
	"slices"
	"time"
	"unsafe"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// A diagRequest is struct inet_diag_req_v2 of sock_diag(7).
type diagRequest struct {
	Family, Protocol, Extensions, _ uint8
	States                          uint32
	_                               [48]byte
}

// A diagSocket is struct inet_diag_msg. Its ports and addresses are in network byte order.
type diagSocket struct {
	Family, _, Timer, _ uint8
	Port, PeerPort      [2]byte
	_, Peer             [16]byte
	_                   [3]uint32
	ExpiresMillis       uint32
	_                   [4]uint32
}

const (
	diagInfo       = 2 // INET_DIAG_INFO, the attribute that holds a struct tcp_info
	timeWaitTimer  = 3 // a value of diagSocket.Timer
	timeWaitLength = time.Minute
)

// These are values of diagRequest.States.
const (
	anyState       = math.MaxUint32
	listeningState = 1 << unix.BPF_TCP_LISTEN
)

// listeningPorts returns the TCP ports on which the node listens. Reading /proc/net/tcp is the last resort, because
// the kernel then visits every connection of the machine.
func listeningPorts() (ports []uint16) {
	for _, message := range dumpSockets(listeningState) {
		var s diagSocket
		if _, err := binary.Decode(message.Data, binary.NativeEndian, &s); err == nil {
			ports = append(ports, s.port())
		}
	}
	if len(ports) == 0 {
		return xslices.Map(listeners(), netip.AddrPort.Port)
	}
	return ports
}

// recentServers returns the addresses that the node has called, and has recently heard from.
// It misses a connection that the server has closed, because that leaves no socket here.
func recentServers() (servers []netip.AddrPort) {
	listening := listeningPorts()
	for _, message := range dumpSockets(anyState) {
		var s diagSocket
		size, err := binary.Decode(message.Data, binary.NativeEndian, &s)
		accepted := slices.Contains(listening, s.port())
		if err == nil && !accepted && s.silence(message.Data[size:]) < sites.Recently {
			servers = append(servers, s.peer())
		}
	}
	return servers
}

// dumpSockets returns a message for each TCP socket in one of the states. There are none if the kernel cannot list them.
func dumpSockets(states uint32) []netlink.Message {
	return slices.Concat(dumpFamily(unix.AF_INET, states), dumpFamily(unix.AF_INET6, states))
}

func dumpFamily(family uint8, states uint32) []netlink.Message {
	conn, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, nil)
	if err != nil {
		return nil
	}
	defer conn.Close()
	request := diagRequest{Family: family, Protocol: unix.IPPROTO_TCP, Extensions: 1 << (diagInfo - 1), States: states}
	data, _ := binary.Append(nil, binary.NativeEndian, request) // Its size is fixed.
	header := netlink.Header{Type: unix.SOCK_DIAG_BY_FAMILY, Flags: netlink.Request | netlink.Dump}
	messages, _ := conn.Execute(netlink.Message{Header: header, Data: data})
	return messages
}

func (s diagSocket) port() uint16 { return binary.BigEndian.Uint16(s.Port[:]) }

func (s diagSocket) peer() netip.AddrPort {
	address := netip.AddrFrom16(s.Peer).Unmap()
	if s.Family == unix.AF_INET {
		address = netip.AddrFrom4([4]byte(s.Peer[:]))
	}
	return netip.AddrPortFrom(address, binary.BigEndian.Uint16(s.PeerPort[:]))
}

// silence returns the time since the socket last received data, or since it was closed.
func (s diagSocket) silence(attributes []byte) time.Duration {
	if s.Timer == timeWaitTimer {
		return timeWaitLength - time.Duration(s.ExpiresMillis)*time.Millisecond
	}
	const lastData = unsafe.Offsetof(unix.TCPInfo{}.Last_data_recv)
	all, _ := netlink.UnmarshalAttributes(attributes) // What cannot be read has no time.
	for _, a := range all {
		if a.Type == diagInfo && len(a.Data) >= int(lastData)+4 {
			return time.Duration(binary.NativeEndian.Uint32(a.Data[lastData:])) * time.Millisecond
		}
	}
	return math.MaxInt64
}
