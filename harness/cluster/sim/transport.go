package sim

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
)

// Connect implements sockets.Network.
func (n *network) Connect(ctx context.Context, from, to cluster.Node, port uint16, accept func(sockets.Stream) bool) (sockets.Stream, error) {
	near, err := n.handshake(ctx, from, fmt.Sprint(to, ":", port), func(far *conn) bool {
		accepted := accept(&stream{conn: far})
		if accepted {
			far.greet() // before the server can write, because only one goroutine runs at a time
		}
		return accepted
	})
	if err != nil {
		return nil, err
	}
	return &stream{conn: near}, nil
}

// Pair implements sockets.Network.
func (n *network) Pair(host cluster.Node, instant bool) (near, far sockets.Stream) {
	way := n.way(host, host)
	if instant {
		way = &link{instant: true}
	}
	a, b := connect(addr(host), addr(host), way, way)
	return &stream{conn: a}, &stream{conn: b}
}

// Send implements sockets.Network.
func (n *network) Send(from, to cluster.Node, payload []byte) []moment {
	l := route{link: n.way(from, to)}
	l.count(len(payload))
	arrivals := l.crossDatagram(payload)
	n.inspection.Datagram(cmp.Or(from, cluster.Clients), cmp.Or(to, cluster.Clients), len(payload), arrivals)
	return arrivals
}

// reorderDelay bounds how much later than usual a reordered datagram arrives.
const reorderDelay = 20 * time.Millisecond

// crossDatagram is like cross for a packet that is not retransmitted. It may arrive never or twice.
func (l route) crossDatagram(packet []byte) (arrivals []moment) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c, random := &l.condition, cmp.Or(l.random, unseeded)
	if l.exchange.cut() || l.unpowered || c.Cut != cluster.Whole || random.Float64() < c.Loss {
		return nil
	}
	if len(packet) > 0 && random.Float64() < c.Corrupt {
		if !c.Repair {
			return nil
		}
		packet[random.IntN(len(packet))] ^= 1 << random.IntN(8)
	}
	copies := 1
	if random.Float64() < c.Duplicate {
		copies++
	}
	for range copies {
		takes := leastHop + below(random, mostHop-leastHop) + latency(c, random) + l.queue(len(packet))
		if random.Float64() < c.Reorder {
			takes += below(random, reorderDelay)
		}
		arrivals = append(arrivals, now()+int64(takes))
	}
	return arrivals
}

// A stream is a conn that never blocks. It implements sockets.Stream.
type stream struct {
	*conn
	writesShut bool
}

func (s *stream) TryRead(p []byte, peek bool) (n int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	if peek {
		arrived, _ := s.arrived()
		n = copy(p, s.text.Bytes()[:arrived])
	}
	if n == 0 {
		n, _, err = s.take(p)
	}
	if n == 0 && err == nil && len(p) > 0 {
		err = syscall.EAGAIN
	}
	return n, err
}

func (s *stream) ReadableAt() moment {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	switch {
	case s.over != nil || s.failure != nil:
		return 0
	case s.read < len(s.packets):
		return min(s.packets[s.read].due, s.nextEvent())
	}
	return s.nextEvent()
}

func (s *stream) State() sockets.StreamState {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	state, at := sockets.StreamState{WritesShut: s.writesShut, Failure: cmp.Or(s.over, s.failure), Until: s.nextEvent()}, now()
	state.Unread, state.Ended = s.arrived()
	if s.late && state.Failure == nil { // The closed peer has answered a write with a reset.
		state.Failure = syscall.EPIPE
	}
	if i := slices.IndexFunc(s.packets[s.read:], func(p packet) bool { return p.due > at }); i >= 0 {
		state.Until = min(state.Until, s.packets[s.read+i].due)
	}
	return state
}

func (s *stream) KeptByDialer() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.accepted && s.other.over == nil
}

func (s *stream) TryWrite(p []byte) (n int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	if s.writesShut && s.failure == nil {
		return 0, syscall.EPIPE
	}
	if err := s.refusal(); err != nil {
		return 0, err
	}
	if s.underWay() < maxUnderWay && s.beginWrite(p) {
		return len(p), nil
	}
	for n < len(p) && s.underWay() < maxUnderWay {
		size := min(len(p)-n, packetSize)
		s.send(p[n:n+size], nil)
		n += size
	}
	if n == 0 && len(p) > 0 {
		return 0, syscall.EAGAIN
	}
	return n, nil
}

func (s *stream) WritableAt() moment {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	if s.over != nil || s.failure != nil || s.writesShut || s.underWay() < maxUnderWay {
		return 0
	}
	return s.nextEvent()
}

// Room returns how many bytes TryWrite is sure to take. It leaves a margin for duplicated descriptors.
func (s *stream) Room() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	if s.over != nil || s.failure != nil || s.writesShut || s.other.over != nil {
		return 0
	}
	return max(maxUnderWay-s.underWay(), 0) / 4
}

func (s *stream) Notify(read, write func(moment)) { s.reader.notify, s.writer.notify = read, write }

func (s *stream) CloseWrite() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.settle()
	if s.over == nil && s.failure == nil && !s.writesShut {
		s.send(nil, io.EOF)
	}
	s.writesShut = true
	s.writer.wake()
}

func (s *stream) Abort() { s.abort() }

func (s *stream) SetTimeouts(timeouts sockets.Timeouts) { s.setTimeouts(timeouts) }
