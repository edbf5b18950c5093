// Package holds decides at which write a sites.Hold begins. What it then does to the connection is up to the world.
package holds

import (
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// A List has the holds that wait for a write, in a world whose links are L and whose connections are C.
type List[L, C any] struct {
	mu      sync.Mutex // guards the fields of each hold too
	waiting []*hold[L, C]
	replied map[route[L]]time.Time // when each last carried a reply
}

// A route is a link as the connections to one address see it.
type route[L any] struct {
	link   *L
	server string
}

// A Write is what one end of a connection is about to send.
type Write struct {
	Size   int
	Server string // the address to which the connection was opened
	Reply  bool   // the end has accepted the connection
}

type hold[L, C any] struct {
	sites.Hold
	links   []*L // by the index in Links, like skipped
	skipped []int
	conn    *C // the end that wrote; nil before that
}

// Add sets a hold. Remove returns the connection at which it began, if any, and nil when it is called again.
func (all *List[L, C]) Add(wanted sites.Hold, links map[cluster.Link]*L) (remove func() *C) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if slices.ContainsFunc(wanted.Preferred, func(way cluster.Link) bool { return all.carriesReplies(wanted, way, links[way]) }) {
		wanted.Links = wanted.Preferred
	}
	h := &hold[L, C]{Hold: wanted, skipped: make([]int, len(wanted.Links))}
	h.links = xslices.Map(h.Links, func(way cluster.Link) *L { return links[way] })
	all.waiting = append(all.waiting, h)
	return func() *C {
		all.mu.Lock()
		defer all.mu.Unlock()
		all.waiting = slices.DeleteFunc(all.waiting, func(other *hold[L, C]) bool { return other == h })
		c := h.conn
		h.conn = nil
		return c
	}
}

// carriesReplies reports whether a reply that the hold covers has recently crossed the link. The caller holds mu.
func (all *List[L, C]) carriesReplies(h sites.Hold, way cluster.Link, l *L) bool {
	for r, at := range all.replied {
		if r.link == l && h.Covers(way, r.server) && time.Since(at) < sites.Recently {
			return true
		}
	}
	return false
}

// Match counts a write for the holds on its link that counts accepts, and returns the one that begins with it, or nil.
func (all *List[L, C]) Match(l *L, c *C, w Write, counts func(sites.Hold) bool) *sites.Hold {
	all.mu.Lock()
	defer all.mu.Unlock()
	if w.Reply {
		if all.replied == nil {
			all.replied = map[route[L]]time.Time{}
		}
		all.replied[route[L]{l, w.Server}] = time.Now()
	}
	for at, h := range all.waiting {
		switch i := slices.Index(h.links, l); {
		case i < 0, !counts(h.Hold):
		case h.Reply && !w.Reply:
		case !h.Covers(h.Links[i], w.Server):
		case h.Skip > 0:
			h.Skip--
			h.skipped[i]++
		default:
			h.conn, all.waiting = c, slices.Delete(all.waiting, at, at+1)
			h.Began <- sites.HeldWrite{Link: h.Links[i], At: time.Now(), Bytes: w.Size, Skipped: h.skipped[i]}
			return &h.Hold
		}
	}
	return nil
}
