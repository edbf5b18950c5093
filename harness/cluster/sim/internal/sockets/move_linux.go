package sockets

import (
	"context"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// arpTimeout is how long Linux looks for the owner of an address (mcast_solicit and retrans_time in arp(7)).
const arpTimeout = 3 * time.Second

// ChangeAddress gives a host that has no sockets a new address, and returns that.
func (s *Stack) ChangeAddress(name cluster.Node) (netip.Addr, error) {
	address, err := s.spare.Next(xslices.Map(s.hosts, func(h *host) netip.Addr { return h.address }))
	if err != nil {
		return address, err
	}
	s.Reboot(name)
	h := s.named(name)
	s.vacated[h.address] = true
	delete(s.vacated, address)
	h.address = address
	return address, nil
}

// connect is like Network.Connect. The target is nil if its address has been vacated.
func (s *Stack) connect(ctx context.Context, from cluster.Node, target *host, port uint16, accept func(Stream) bool) (Stream, error) {
	if target == nil {
		concurrently.Sleep(ctx, arpTimeout)
		return nil, unix.EHOSTUNREACH
	}
	return s.network.Connect(ctx, from, target.name, port, accept)
}
