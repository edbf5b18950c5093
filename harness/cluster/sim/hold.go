package sim

import (
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/internal/world/sites"
)

// holds has the holds that wait for a write.
type holds struct {
	mu      sync.Mutex // guards the fields of each hold too
	waiting []*connHold
}

type connHold struct {
	sites.Hold
	links   []*link // by the index in Links, like skipped
	skipped []int
	conn    *conn // the end that wrote; nil before that
}

// Hold implements sites.Holder.
func (s *simulation) Hold(wanted sites.Hold) (release func()) {
	all, h := &s.network.holds, &connHold{Hold: wanted, skipped: make([]int, len(wanted.Links))}
	for _, way := range h.Links {
		h.links = append(h.links, s.network.links[way])
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	all.waiting = append(all.waiting, h)
	return func() {
		all.mu.Lock()
		all.waiting = slices.DeleteFunc(all.waiting, func(other *connHold) bool { return other == h })
		c := h.conn
		h.conn = nil
		all.mu.Unlock()
		switch {
		case c == nil || h.Cut:
		case h.Reply:
			c.reset()
		default:
			c.endStall()
		}
	}
}

// match counts a write, and returns the hold that begins with it, or nil.
func (all *holds) match(c *conn, size int) *connHold {
	all.mu.Lock()
	defer all.mu.Unlock()
	for at, h := range all.waiting {
		switch i := slices.Index(h.links, c.out.link); {
		case i < 0, h.Reply && !c.accepted, now()-c.wrote < int64(h.Quiet):
		case h.Skip > 0:
			h.Skip--
			h.skipped[i]++
		default:
			h.conn, all.waiting = c, slices.Delete(all.waiting, at, at+1)
			h.Began <- sites.HeldWrite{Link: h.Links[i], At: time.Now(), Bytes: size, Skipped: h.skipped[i]}
			return h
		}
	}
	return nil
}

// beginWrite applies the holds to a write that is about to be sent, and reports whether it is lost. The caller holds mu.
func (c *conn) beginWrite(text []byte) (lost bool) {
	if c.network == nil || c.opening || len(text) == 0 {
		return false
	}
	var h *connHold
	if !c.stalled && c.other.over == nil && !c.other.forgotten() {
		h = c.network.holds.match(c, len(text))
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
