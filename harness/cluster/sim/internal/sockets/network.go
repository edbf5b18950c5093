// Package sockets implements the socket system calls of simulated processes, over a network of
// streams and datagrams. It relies on the patched runtime, in which one goroutine runs at a time.
package sockets

import (
	"context"
	"math"
	"net/netip"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A Moment is a virtual time, in nanoseconds since 1970.
type Moment = int64

// Never is later than every other Moment.
const Never Moment = math.MaxInt64

// A Network connects hosts. The host "" stands for a client that bypasses all links.
type Network interface {
	// Connect opens a stream. When the request arrives, it calls accept with the far end; if that
	// returns false, the error is ECONNREFUSED.
	Connect(ctx context.Context, from, to cluster.Node, port uint16, accept func(Stream) bool) (Stream, error)
	// Pair returns both ends of a stream within one host. If it is instant, data takes no time to arrive.
	Pair(host cluster.Node, instant bool) (near, far Stream)
	// Send returns when a datagram arrives: never, once or twice. It may corrupt the payload.
	Send(from, to cluster.Node, payload []byte) []Moment
}

// A Stream is one end of a connection. None of its methods block.
type Stream interface {
	// TryRead and TryWrite return EAGAIN if they cannot transfer anything yet.
	TryRead(p []byte, peek bool) (int, error)
	TryWrite(p []byte) (int, error)
	// ReadableAt returns when TryRead will stop returning EAGAIN, as far as is known.
	ReadableAt() Moment
	// WritableAt is the same for TryWrite.
	WritableAt() Moment
	State() StreamState
	// Notify sets the functions that are called with the time at which those answers may change.
	Notify(read, write func(Moment))
	CloseWrite()
	// Close resets the connection if data is unread.
	Close() error
	// Abort resets the connection.
	Abort()
	SetTimeouts(Timeouts)
	// KeptByDialer reports whether the other end has opened the connection and not closed it, whatever this end knows of that.
	KeptByDialer() bool
}

// A StreamState is what has arrived at a Stream.
type StreamState struct {
	Unread            int
	Ended, WritesShut bool   // the peer, and this end, have finished writing
	Failure           error  // such as ECONNRESET
	Until             Moment // when that will change, as far as is known
}

// Timeouts say when a stream gives up on a peer that does not answer; see tcp(7).
type Timeouts struct {
	// After Idle without a packet from the peer, it sends Probes keepalive probes, Interval apart. It sends
	// none if Idle is 0.
	Idle, Interval time.Duration
	Probes         int
	// User is TCP_USER_TIMEOUT, or 0 for the default.
	User time.Duration
}

var (
	// Hosts have private addresses, because many servers refuse to advertise a loopback one. The patched runtime keeps
	// real sockets from reaching them.
	subnet = netip.MustParsePrefix("10.77.0.0/24")
)

// gatewayNumber is the last byte of the address of the default route, at which nothing answers.
const gatewayNumber = 253

// Address returns the IP address of the node with the given number, starting at 1.
func Address(number int) netip.Addr {
	address := subnet.Addr().As4()
	address[3] = byte(number)
	return netip.AddrFrom4(address)
}
