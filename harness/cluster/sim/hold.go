package sim

import (
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/holds"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// Hold implements sites.Holder.
func (s *simulation) Hold(wanted sites.Hold) (release func()) {
	remove := s.network.holds.Add(wanted.Resolve(s.listens), s.network.links)
	return func() {
		c := remove()
		switch {
		case c == nil || wanted.Cut:
		case wanted.Reply:
			c.reset()
		default:
			c.endStall()
		}
	}
}

// counts reports whether the write that is about to be sent counts for a hold. The caller holds mu.
func (c *conn) counts(h sites.Hold) bool {
	return now()-c.wrote >= int64(h.Quiet)
}

// beginWrite applies the holds to a write that is about to be sent, and reports whether it is lost. The caller holds mu.
func (c *conn) beginWrite(text []byte) (lost bool) {
	if c.network == nil || c.opening || len(text) == 0 {
		return false
	}
	var h *sites.Hold
	if !c.stalled && c.other.over == nil && !c.other.forgotten() {
		write := holds.Write{Size: len(text), Server: string(c.out.server), Reply: c.accepted}
		h = c.network.holds.Match(c.out.link, c, write, c.counts)
	}
	c.wrote = now()
	if h == nil {
		return false
	}
	c.stalled = !h.Cut
	if h.Cut {
		c.trace.Send(text, false, now()).Drop()
		c.sendReset()
		c.fail(now(), syscall.ECONNRESET)
	}
	c.predict()
	return h.Cut
}

// endStall sends the stalled data at once, if the link lets it pass.
func (c *conn) endStall() {
	c.mu.Lock()
	c.settle()
	c.stalled = false
	if c.departs > now() && c.out.passes() {
		c.departs, c.unacked = now(), now()
	}
	c.mu.Unlock()
	c.resend()
}
