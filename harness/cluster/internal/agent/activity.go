package agent

import (
	"context"
	"net/netip"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// An ActivityRequest asks for the node's counters. The first one starts counting the packets
// that arrive from Peers.
type ActivityRequest struct {
	Peers []netip.Addr `json:"peers,omitempty"`
}

// NodeActivity answers an ActivityRequest. A field is nil if the agent cannot observe it.
type NodeActivity struct {
	// Packets counts what arrived from each peer, including what a fault then dropped.
	Packets map[netip.Addr]worlds.Usage `json:"packets,omitempty"`
	Disk    *worlds.DiskUsage           `json:"disk,omitempty"`
}

// Activity implements worlds.Metered for a cluster of these nodes.
func (l Links) Activity(ctx context.Context, nodes []cluster.Node) (worlds.Activity, error) {
	answers := make([]Response, len(nodes))
	err := concurrently.Each(xslices.Indices[int](len(nodes)), func(i int) (err error) {
		peers := xslices.Filter(nodes, func(peer cluster.Node) bool { return peer != nodes[i] })
		answers[i], err = l.Agent(nodes[i]).Do(ctx, Request{Activity: &ActivityRequest{Peers: xslices.Map(peers, l.Address)}})
		return err
	})
	if err != nil {
		return worlds.Activity{}, err
	}
	activity := worlds.Activity{Links: l.Clients.Usage(), Disks: map[cluster.Node]worlds.DiskUsage{}}
	// If only some agents count packets, a sum of zero would prove nothing.
	allCount := !slices.ContainsFunc(answers, func(answer Response) bool { return answer.Activity.Packets == nil })
	for i, to := range nodes {
		if disk := answers[i].Activity.Disk; disk != nil {
			activity.Disks[to] = *disk
		}
		for _, from := range nodes {
			if allCount && from != to {
				activity.Links[cluster.Link{From: from, To: to}] = answers[i].Activity.Packets[l.Address(from)]
			}
		}
	}
	return activity, nil
}
