package sockets

import (
	"net/netip"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// timeWait is how long the end that closes a connection first remembers it: TCP_TIMEWAIT_LEN in include/net/tcp.h.
const timeWait = 60 * time.Second

// A claim is what the accepted connections of one address hold of its port. They do so while they are open, and then in
// the state TIME_WAIT, so a server without SO_REUSEADDR cannot listen there again at once (ip(7)).
type claim struct {
	claimant
	open  int
	until Moment
}

type claimant struct {
	host                    *host
	address                 netip.AddrPort
	reuseAddress, reusePort int32
}

// claimPort makes an accepted connection hold its port.
func (e *endpoint) claimPort() {
	h := e.owner.host
	wanted := claimant{h, e.local, e.options.reuseAddress, e.options.reusePort}
	at := now()
	h.claims = slices.DeleteFunc(h.claims, func(c *claim) bool { return !c.holds(at) })
	i := slices.IndexFunc(h.claims, func(c *claim) bool { return c.claimant == wanted })
	if i < 0 {
		i = len(h.claims)
		h.claims = append(h.claims, &claim{claimant: wanted})
	}
	e.claim = h.claims[i]
	e.claim.open++
}

func (c *claim) holds(at Moment) bool { return c.open > 0 || c.until > at }

// releasePort is called before a connection is closed. A reset leaves no state behind, and nor does the second FIN.
func (e *endpoint) releasePort(resets bool) {
	if e.claim == nil {
		return
	}
	e.claim.open--
	state := e.stream.State()
	isOrderly := !resets && state.Unread == 0 && state.Failure == nil
	if isOrderly && (e.shutFirst || !state.Ended) {
		e.claim.until = now() + Moment(timeWait)
	}
	e.claim = nil
}

// isClaimed reports whether connections prevent s from binding the address.
func (s *socket) isClaimed(address netip.AddrPort) bool {
	at := now()
	return s.isTCP() && slices.ContainsFunc(s.owner.host.claims, func(c *claim) bool {
		overlaps := c.address.Port() == address.Port() && s.covers(address.Addr(), c.address.Addr())
		shares := s.options.reuseAddress&c.reuseAddress != 0 || s.options.reusePort&c.reusePort != 0
		return overlaps && !shares && c.holds(at)
	})
}

// Reboot makes a host that has no sockets forget its closed connections.
func (s *Stack) Reboot(name cluster.Node) {
	h := s.named(name)
	h.claims = slices.DeleteFunc(h.claims, func(c *claim) bool { return c.host == h })
}
