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
	"github.com/rashomon-io/rashomon/internal/world/sites"
)

// A replyRequest sets a hold if it has Peers. Otherwise it asks about one, and may end it.
type replyRequest struct {
	Hold uint64 `json:"hold"`
	// Peers are those whose replies count, and Skip is how many of these pass.
	Peers []netip.Addr `json:"peers,omitempty"`
	Skip  int          `json:"skip,omitempty"`
	// Cut resets the connection at once, instead of at the release.
	Cut     bool `json:"cut,omitempty"`
	Release bool `json:"release,omitempty"`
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
	id, caller := lastHold.Add(1), l.Agent(h.Links[0].To)
	peers := xslices.Map(h.Links, func(link cluster.Link) netip.Addr { return l.Address(link.From) })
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
			link := h.Links[slices.Index(peers, lost.Peer)]
			h.Began <- sites.HeldWrite{Link: link, At: time.Now().Add(-lost.Ago), Bytes: lost.Bytes, Skipped: lost.Skipped}
			reported = true
		}
	}
	ask(replyRequest{Peers: peers, Skip: h.Skip, Cut: h.Cut})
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
