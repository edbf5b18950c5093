package proxy

import (
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/internal/world/sites"
)

// holds has the holds that wait for a reply.
type holds struct {
	mu      sync.Mutex
	waiting []*hold
}

type hold struct {
	sites.Hold
	links    []*link // by the index in Links, like skipped
	skipped  []int
	released chan struct{}
}

// HoldReply implements sites.Holder for a network. What one read of a socket returns counts as a write.
func HoldReply(n *Network, wanted sites.Hold) (release func()) {
	h := &hold{Hold: wanted, skipped: make([]int, len(wanted.Links)), released: make(chan struct{})}
	for _, way := range h.Links {
		h.links = append(h.links, n.links[way])
	}
	all := &n.holds
	all.mu.Lock()
	defer all.mu.Unlock()
	all.waiting = append(all.waiting, h)
	return sync.OnceFunc(func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		all.waiting = slices.DeleteFunc(all.waiting, func(other *hold) bool { return other == h })
		close(h.released)
	})
}

// match counts a reply, and returns the hold that begins with it, or nil.
func (all *holds) match(l *link, size int) *hold {
	all.mu.Lock()
	defer all.mu.Unlock()
	for at, h := range all.waiting {
		switch i := slices.Index(h.links, l); {
		case i < 0:
		case h.Skip > 0:
			h.Skip--
			h.skipped[i]++
		default:
			all.waiting = slices.Delete(all.waiting, at, at+1)
			h.Began <- sites.HeldWrite{Link: h.Links[i], At: time.Now(), Bytes: size, Skipped: h.skipped[i]}
			return h
		}
	}
	return nil
}

// losesReply reports whether a hold takes a reply that has just been read. If so, it returns when the connection is reset.
func (c *connection) losesReply(size int) bool {
	h := c.back.link.holds.match(c.back.link.link, size)
	if h == nil {
		return false
	}
	if !h.Cut {
		select {
		case <-h.released:
		case <-c.ctx.Done():
		}
	}
	c.shut(true)
	return true
}
