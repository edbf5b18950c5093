// Package backoff bounds how long TCP connections stay silent after the faults that interrupted them have
// been healed. A system must not be blamed for that time.
//
// TCP doubles the pause between retransmissions, so a connection that has been interrupted for some time may
// need as long again to resume. If another fault begins before then, the pause keeps growing.
package backoff

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

const (
	// firstPause is that before the first retransmission of a SYN, and longestPause is Linux's TCP_RTO_MAX.
	firstPause, longestPause = time.Second, 120 * time.Second
	// keepalive is when an idle connection of Go's package net finds out that the peer has restarted.
	keepalive = 15 * time.Second
)

// A Tracker follows the faults of a trial. A nil Tracker is for links without backoff.
type Tracker struct {
	hosts   []string
	paths   map[path]*outage
	inForce map[int]fault
	resumed time.Duration
}

// A path is two hosts in sorted order. TCP needs both directions.
type path [2]string

func between(a, b string) path { return path{min(a, b), max(a, b)} }

// An outage is a period in which the connections of a path may be backing off.
type outage struct {
	began, resumed time.Duration
	faults         int // that are in force
}

type fault struct {
	paths []path
	least time.Duration // until the connections resume
}

// Applies reports whether connections back off in the named world. The proxies of the process world resume at once.
func Applies(world string) bool { return world != "process" }

// NewTracker returns a tracker for a cluster of these nodes.
func NewTracker(nodes []cluster.Node) *Tracker {
	return &Tracker{hosts: append(slices.Clone(nodes), cluster.Clients), paths: map[path]*outage{}, inForce: map[int]fault{}}
}

// Note records an event that happens now.
func (t *Tracker) Note(event history.Event, now time.Duration) {
	switch {
	case t == nil:
	case event.Type == history.Inject:
		f := t.faultOf(event)
		t.inForce[event.Fault] = f
		for _, p := range f.paths {
			if o := t.paths[p]; o == nil || o.faults == 0 && o.resumed < now {
				t.paths[p] = &outage{began: now}
			}
			t.paths[p].faults++
		}
	case event.Type == history.Heal:
		f := t.inForce[event.Fault]
		delete(t.inForce, event.Fault)
		for _, p := range f.paths {
			o := t.paths[p]
			o.faults--
			o.resumed = max(o.resumed, now+max(min(now-o.began+firstPause, longestPause), f.least))
			t.resumed = max(t.resumed, o.resumed)
		}
	}
}

// faultOf returns the paths on which a fault makes packets vanish.
func (t *Tracker) faultOf(event history.Event) (f fault) {
	switch {
	case marks.RowOf(event.Of()).DropsConnections:
		f.least = keepalive
		for _, node := range event.Nodes {
			for _, other := range t.hosts {
				f.paths = append(f.paths, between(node, other))
			}
		}
	case event.Of().Cuts && event.Mode != string(cluster.Reset), event.Condition != nil && event.Condition.Loss > 0:
		for _, link := range event.Directed() {
			f.paths = append(f.paths, between(link.From, link.To))
		}
	}
	return f
}

// Resumed returns the time by which every connection has resumed or been reset, as far as healed faults go.
func (t *Tracker) Resumed() time.Duration {
	if t == nil {
		return 0
	}
	return t.resumed
}
