package clientload

import (
	"context"
	"net/http/httptrace"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// During the partitions of a comparison, a client is located at its node and reaches only what that node reaches. The
// network cannot enforce this, because all clients share one address. Instead, a call is held back as soon as it shows
// that it is about to cross: by ServedBy, by dialing with its context, or by sending an HTTP request with it.

// confines reports whether clients must not cross the links that a fault has cut.
func confines(fault history.Event) bool { return fault.Case != "" && fault.Of().Cuts }

// confinesClients reports whether such a fault is active.
func (s *Situation) confinesClients() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.faults, confines)
}

// separates reports whether a client at one node must not reach another node now.
func (s *Situation) separates(client, server cluster.Node) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	link := history.Link{From: client, To: server}
	return client != server && slices.ContainsFunc(s.faults, func(fault history.Event) bool {
		return confines(fault) && (slices.Contains(fault.Links, link.String()) || slices.Contains(fault.Links, link.Opposite().String()))
	})
}

// stayOnSide brings a client that has followed the leader back to its own side of a partition.
func (s *seat) stayOnSide() {
	if s.node != s.home && s.load.Situation.separates(s.home, s.node) {
		s.search = leaderSearch{habit: s.search.habit}
		s.sit(s.home)
	}
}

// awaitRoute blocks, as a silent partition would, until the call may reach the node or has timed out.
func (c *call) awaitRoute(node cluster.Node) {
	for c.seat.load.Situation.separates(c.origin, node) {
		if !concurrently.Sleep(c.ctx, session.RetryPause) {
			c.heldBack.Store(true)
			return
		}
	}
}

// Dialing holds back the operation of ctx, if it has one, while the address is beyond a partition.
func Dialing(ctx context.Context, address string) {
	if c, ok := ctx.Value(callKey{}).(*call); ok && c.seat.load.Situation.confinesClients() {
		c.awaitRoute(c.seat.load.NodeAt(address))
	}
}

// confined returns the context for the client. During a partition, packages net and net/http report their
// connections through it.
func (c *call) confined() context.Context {
	if !c.seat.load.Situation.confinesClients() {
		return c.ctx
	}
	return httptrace.WithClientTrace(c.ctx, &httptrace.ClientTrace{
		ConnectStart: func(_, address string) { Dialing(c.ctx, address) },
		GetConn:      func(address string) { Dialing(c.ctx, address) },
		GotConn: func(got httptrace.GotConnInfo) {
			if c.heldBack.Load() { // An idle connection may be used although the context has ended.
				_ = got.Conn.Close()
			}
		},
	})
}
