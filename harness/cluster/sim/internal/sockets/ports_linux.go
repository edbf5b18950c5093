package sockets

import (
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

// The range of ephemeral ports, as in Linux.
const firstEphemeral, ephemeralPorts = 32768, 28232

// A port is a number of TCP or of UDP.
type port struct {
	kind   int
	number uint16
}

// ports are those of one host, or of all that share a loopback interface.
type ports struct {
	bound      []*socket
	claims     []*claim
	ephemeral  int            // how many have been chosen
	lastOwners map[port]*host // nil unless they are shared
}

// owner returns the host that has bound a loopback address, or else the last that had its port. It returns nil if there is
// none, or if the ports are not shared.
func (p *ports) owner(kind int, address netip.AddrPort) *host {
	last := p.lastOwners[port{kind, address.Port()}]
	if last == nil {
		return nil
	}
	for _, s := range p.bound {
		if s.kind == kind && s.local.Port() == address.Port() && s.covers(s.local.Addr(), address.Addr()) {
			return s.owner.host
		}
	}
	return last
}

// choosePort returns an ephemeral port that is not bound, or 0 if there is none.
func (p *ports) choosePort(kind int) uint16 {
	for range ephemeralPorts {
		port := uint16(firstEphemeral + p.ephemeral%ephemeralPorts)
		p.ephemeral++
		if !slices.ContainsFunc(p.bound, func(s *socket) bool { return s.kind == kind && s.local.Port() == port }) {
			return port
		}
	}
	return 0
}

func (s *socket) bind(address netip.AddrPort) error {
	s.owner.stack.Used = true
	h := s.owner.host
	if address.Port() == 0 {
		address = netip.AddrPortFrom(address.Addr(), h.choosePort(s.kind))
	}
	switch {
	case s.local.IsValid():
		return unix.EINVAL
	case !address.Addr().IsUnspecified() && !h.isLocal(address.Addr()):
		return unix.EADDRNOTAVAIL
	case address.Port() == 0 || s.conflicts(address, false) || s.isClaimed(address):
		return unix.EADDRINUSE
	}
	s.local, h.bound = address, append(h.bound, s)
	if h.lastOwners != nil {
		h.lastOwners[port{s.kind, address.Port()}] = h
	}
	return nil
}

// bindIfUnbound gives the socket an ephemeral port.
func (s *socket) bindIfUnbound() error {
	if s.local.IsValid() {
		return nil
	} else if s.family == unix.AF_INET6 {
		return s.bind(netip.AddrPortFrom(netip.IPv6Unspecified(), 0))
	}
	return s.bind(netip.AddrPortFrom(netip.IPv4Unspecified(), 0))
}

// covers reports whether the socket, if bound to the address own, would receive what is sent to another.
// The unspecified IPv6 address includes IPv4 unless IPV6_V6ONLY is set (ipv6(7)).
func (s *socket) covers(own, other netip.Addr) bool {
	return own == other || own.IsUnspecified() && (own.Is4() == other.Is4() || own.Is6() && s.options.v6Only == 0)
}

// conflicts reports whether another socket prevents s from having the address. Sockets may share one if all
// have SO_REUSEPORT, or if all have SO_REUSEADDR and none listens (socket(7)).
func (s *socket) conflicts(address netip.AddrPort, listens bool) bool {
	return slices.ContainsFunc(s.owner.host.bound, func(other *socket) bool {
		mine, theirs := address.Addr(), other.local.Addr()
		overlaps := other.endpoint != s.endpoint && other.kind == s.kind && other.local.Port() == address.Port() &&
			(s.covers(mine, theirs) || other.covers(theirs, mine))
		shares := s.options.reusePort&other.options.reusePort != 0 ||
			s.options.reuseAddress&other.options.reuseAddress != 0 && !other.listening
		return overlaps && !shares || overlaps && listens && other.listening && s.options.reusePort == 0
	})
}

// receiver returns the socket that gets a connection or a datagram, or nil. As in Linux, a connected socket
// comes first, then one with a specific address. A hash of the source chooses among those with SO_REUSEPORT.
func (h *host) receiver(kind int, from, to netip.AddrPort) *socket {
	var best []*socket
	bestScore := 0
	for _, s := range h.bound {
		if s.kind != kind || s.local.Port() != to.Port() || s.owner.host != h || !s.covers(s.local.Addr(), to.Addr()) ||
			kind == unix.SOCK_STREAM && !s.listening || s.remote.IsValid() && s.remote != from {
			continue
		}
		score := 1
		if s.remote.IsValid() {
			score = 3
		} else if !s.local.Addr().IsUnspecified() {
			score = 2
		}
		if score > bestScore {
			best, bestScore = best[:0], score
		}
		if score == bestScore {
			best = append(best, s)
		}
	}
	if len(best) == 0 {
		return nil
	} else if last := best[len(best)-1]; last.options.reusePort == 0 {
		return last
	}
	hash := (uint32(from.Port()) ^ uint32(from.Addr().As16()[15])<<16) * 0x9e3779b1 >> 16
	return best[int(hash)%len(best)]
}
