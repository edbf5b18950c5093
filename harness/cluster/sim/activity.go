package sim

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// Activity implements worlds.Metered.
func (s *simulation) Activity(context.Context) (worlds.Activity, error) {
	activity := worlds.Activity{
		Links:  make(map[cluster.Link]worlds.Usage, len(s.network.links)),
		Clocks: map[cluster.Node]worlds.Usage{},
		Disks:  map[cluster.Node]worlds.DiskUsage{},
	}
	for way, l := range s.network.links {
		l.mu.Lock()
		activity.Links[way] = l.usage
		l.mu.Unlock()
	}
	for _, name := range s.spec.Nodes {
		n := s.nodes[name]
		activity.Clocks[name], activity.Disks[name] = n.clock.usage(), n.storage().Usage()
	}
	return activity, nil
}

// count records one packet of the given size.
func (l route) count(size int) {
	if l.exchange != nil {
		l.exchange.count(l.sender, size)
	} else if l.clientPackets != nil {
		l.clientPackets.Add(1)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.usage.Total++
	if l.state() != (cluster.Condition{}) {
		l.usage.Faulted++
	}
}
