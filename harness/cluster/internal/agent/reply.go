package agent

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// A replyRequest sets a hold if it has Peers. Otherwise it asks about one, and may end it.
type replyRequest struct {
	Hold uint64 `json:"hold"`
	// Peers are those whose replies count, and Skip is how many of these pass.
	Peers []netip.Addr `json:"peers,omitempty"`
	Skip  int          `json:"skip,omitempty"`
	// Ports has the only port of each peer whose replies count. Without it, all do.
	Ports map[netip.Addr]uint16 `json:"ports,omitempty"`
	// Recent sets no hold. The response has a Reply, with only its Peer, if one that would count has come recently.
	Recent bool `json:"recent,omitempty"`
	// Cut resets the connection at once, instead of at the release.
	Cut     bool `json:"cut,omitempty"`
	Release bool `json:"release,omitempty"`
}

// covers reports whether the replies from the address count.
func (r replyRequest) covers(server netip.AddrPort) bool {
	port, limited := r.Ports[server.Addr()]
	return slices.Contains(r.Peers, server.Addr()) && (!limited || port == server.Port())
}

// A lostReply is the TCP segment at which a hold began.
type lostReply struct {
	Peer    netip.Addr    `json:"peer"`
	Bytes   int           `json:"bytes"`
	Skipped int           `json:"skipped"` // of this peer's replies
	Ago     time.Duration `json:"ago_ns"`
}

// replyPoll is the pause between two requests that ask whether a hold has begun.
const replyPoll = 10 * time.Millisecond

var lastHold atomic.Uint64

// Hold implements sites.Holder for replies.
func (l Links) Hold(h sites.Hold) (release func()) {
	if l.Clients.Has(h.Links[0]) {
		return proxy.HoldReply(l.Clients, h)
	}
	node := l.chooseCaller(h)
	id, caller := lastHold.Add(1), l.Agent(node)
	links := linksTo(node, h)
	wanted := l.repliesTo(node, h)
	reported := false
	ask := func(request replyRequest) {
		request.Hold = id
		response, err := caller.Do(context.Background(), Request{Reply: &request})
		switch lost := response.Reply; {
		case reported:
		case err != nil:
			h.Began <- sites.HeldWrite{Err: err}
			reported = true
		case lost != nil:
			link := links[slices.Index(wanted.Peers, lost.Peer)]
			h.Began <- sites.HeldWrite{Link: link, At: time.Now().Add(-lost.Ago), Bytes: lost.Bytes, Skipped: lost.Skipped}
			reported = true
		}
	}
	ask(wanted)
	stop := concurrently.Start(context.Background(), func(ctx context.Context) {
		for !reported && concurrently.Sleep(ctx, replyPoll) {
			ask(replyRequest{})
		}
	})
	return sync.OnceFunc(func() {
		stop()
		ask(replyRequest{Release: true})
	})
}

// chooseCaller returns the node whose agent gets the hold, because several agents would each discard a reply.
// That is the first one that has recently had a reply, beginning with those of the preferred links.
func (l Links) chooseCaller(h sites.Hold) cluster.Node {
	receiver := func(link cluster.Link) cluster.Node { return link.To }
	callers := xslices.Distinct(xslices.Map(slices.Concat(h.Preferred, h.Links), receiver))
	if len(callers) == 1 {
		return callers[0]
	}
	for _, node := range callers {
		question := l.repliesTo(node, h)
		question.Recent = true
		response, err := l.Agent(node).Do(context.Background(), Request{Reply: &question})
		if err == nil && response.Reply != nil {
			return node
		}
	}
	return h.Links[0].To
}

func linksTo(node cluster.Node, h sites.Hold) []cluster.Link {
	return xslices.Filter(h.Links, func(link cluster.Link) bool { return link.To == node })
}

// repliesTo returns the part of a hold that concerns the node's agent. Its Peers are in the order of linksTo.
func (l Links) repliesTo(node cluster.Node, h sites.Hold) replyRequest {
	request := replyRequest{Skip: h.Skip, Cut: h.Cut, Ports: map[netip.Addr]uint16{}}
	for _, link := range linksTo(node, h) {
		peer := l.Address(link.From)
		request.Peers = append(request.Peers, peer)
		if h.Port != "" {
			server, _ := netip.ParseAddrPort(h.Servers[link.From]) // A world's places are well formed.
			request.Ports[peer] = server.Port()
		}
	}
	return request
}
