package sockets

import (
	"bytes"
	"cmp"
	"math/bits"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

const (
	// maxDatagram is the largest payload of UDP over IPv4.
	maxDatagram = 65507
	// maxInbox bounds the datagrams that are on their way to a socket or unread. Further ones are lost.
	maxInbox = 4096
)

type datagram struct {
	from    address
	to      netip.Addr
	payload []byte
	due     Moment
	refused bool // it is an ICMP message, which says that the port is closed
}

// cost returns how much of a receive buffer a datagram takes: its packet with headers and struct
// skb_shared_info, as kmalloc rounds it up, and a struct sk_buff (SKB_TRUESIZE in include/linux/skbuff.h).
func (d datagram) cost() int {
	const overhead, header, largestRounded = 379, 256, 16 << 10
	size := len(d.payload) + overhead
	if size <= largestRounded {
		size = 1 << bits.Len(uint(size-1))
	}
	return size + header
}

func (s *socket) sendDatagram(p []byte, to netip.AddrPort) error {
	if !to.IsValid() {
		to = s.remote
	}
	if !to.IsValid() {
		return unix.EDESTADDRREQ
	}
	target, to, source := s.destination(to)
	source = cmp.Or(s.nextSend.source, source)
	s.admitDatagrams()
	switch {
	case len(p) > maxDatagram:
		return unix.EMSGSIZE
	case s.owner.stack.vacated[to.Addr()]:
		return s.bindIfUnbound() // The datagram is lost.
	case target == nil:
		return unix.ENETUNREACH
	case s.failure != 0:
		return s.takeFailure(0)
	}
	if err := s.bindIfUnbound(); err != nil {
		return err
	}
	network, own := s.owner.stack.network, s.owner.sender(target)
	from, payload := netip.AddrPortFrom(source, s.local.Port()), bytes.Clone(p)
	receiver := target.receiver(unix.SOCK_DGRAM, from, to)
	if receiver != nil && target == s.owner.host && receiver.overflows() { // loopback delivers within the call
		return nil
	}
	for _, due := range network.Send(own, target.name, payload) {
		if receiver != nil {
			receiver.enqueue(datagram{from: address{AddrPort: from}, to: to.Addr(), payload: payload, due: due})
		} else if s.remote == to { // only a connected socket gets the error (udp(7))
			for _, back := range network.Send(target.name, own, nil) {
				s.enqueue(datagram{due: due + back - now(), refused: true})
			}
		}
	}
	return nil
}

// overflows reports whether the receive buffer would be full if all datagrams had arrived.
func (e *endpoint) overflows() bool {
	total := e.buffered
	for _, d := range e.inbox[e.admitted:] {
		total += d.cost()
	}
	return total > int(e.options.receiveBuffer)
}

func (e *endpoint) enqueue(d datagram) {
	e.admitDatagrams()
	if len(e.inbox) >= maxInbox {
		return
	}
	i := len(e.inbox)
	for i > e.admitted && e.inbox[i-1].due > d.due {
		i--
	}
	e.inbox = slices.Insert(e.inbox, i, d)
	e.wakeReaders(d.due)
}

// admitDatagrams puts the datagrams that have arrived into the receive buffer. UDP drops those that find it
// full (__udp_enqueue_schedule_skb in net/ipv4/udp.c).
func (e *endpoint) admitDatagrams() {
	for e.admitted < len(e.inbox) && e.inbox[e.admitted].due <= now() {
		d := e.inbox[e.admitted]
		if d.refused {
			e.failure = unix.ECONNREFUSED
		}
		if d.refused || e.buffered > int(e.options.receiveBuffer) && e.isInternet() {
			e.inbox = slices.Delete(e.inbox, e.admitted, e.admitted+1)
		} else {
			e.admitted, e.buffered = e.admitted+1, e.buffered+d.cost()
		}
	}
}

// datagramAt returns when receiveDatagram may stop returning EAGAIN.
func (e *endpoint) datagramAt() Moment {
	e.admitDatagrams()
	switch {
	case e.failure != 0 || e.readsShut:
		return 0
	case len(e.inbox) > 0:
		return e.inbox[0].due
	}
	return Never
}

func (s *socket) receiveDatagram(p []byte, peek bool) (size int, from address, err error) {
	s.admitDatagrams()
	switch {
	case s.kind == unix.SOCK_SEQPACKET && s.peer == nil:
		return 0, from, unix.ENOTCONN
	case s.admitted == 0 && s.readsShut:
		return 0, from, nil
	case s.failure != 0 || s.admitted == 0:
		return 0, from, s.takeFailure(unix.EAGAIN)
	}
	first := s.inbox[0]
	s.lastDestination = first.to
	if !peek {
		s.received++
		s.inbox, s.admitted, s.buffered = slices.Delete(s.inbox, 0, 1), s.admitted-1, s.buffered-first.cost()
	}
	copy(p, first.payload)
	return len(first.payload), first.from, nil
}
