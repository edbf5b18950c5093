// Package holds decides at which write a sites.Hold begins. What it then does to the connection is up to the world.
package holds

import (
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/world/sites"
)

// A List has the holds that wait for a write, in a world whose links are L and whose connections are C.
type List[L, C any] struct {
	mu      sync.Mutex // guards the fields of each hold too
	waiting []*hold[L, C]
}

type hold[L, C any] struct {
	sites.Hold
	links   []*L // by the index in Links, like skipped
	skipped []int
	conn    *C // the end that wrote; nil before that
}

// Add sets a hold. Remove returns the connection at which it began, if any, and nil when it is called again.
func (all *List[L, C]) Add(wanted sites.Hold, links map[cluster.Link]*L) (remove func() *C) {
	h := &hold[L, C]{Hold: wanted, skipped: make([]int, len(wanted.Links))}
	h.links = xslices.Map(h.Links, func(way cluster.Link) *L { return links[way] })
	all.mu.Lock()
	defer all.mu.Unlock()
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

// Match counts a write for the holds on its link that counts accepts, and returns the one that begins with it, or nil.
func (all *List[L, C]) Match(l *L, c *C, size int, counts func(sites.Hold) bool) *sites.Hold {
	all.mu.Lock()
	defer all.mu.Unlock()
	for at, h := range all.waiting {
		switch i := slices.Index(h.links, l); {
		case i < 0, !counts(h.Hold):
		case h.Skip > 0:
			h.Skip--
			h.skipped[i]++
		default:
			h.conn, all.waiting = c, slices.Delete(all.waiting, at, at+1)
			h.Began <- sites.HeldWrite{Link: h.Links[i], At: time.Now(), Bytes: size, Skipped: h.skipped[i]}
			return &h.Hold
		}
	}
	return nil
}
