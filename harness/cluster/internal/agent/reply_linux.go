package agent

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/florianl/go-nfqueue/v2"
	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// replyQueueNumber is far from the numbers of the links' queues, which count from 1.
const replyQueueNumber = 60_000

// resetMark is the firewall mark of the resets that a replyQueue sends.
const resetMark = 0x72737274

// maxEnded limits replyQueue.ended. It is small, because a port is used again in the end.
const maxEnded = 16

// A replyQueue sees the TCP segments from the peers for which there are holds. A reply is a segment with data for a
// port on which this node does not listen.
type replyQueue struct {
	nf     *nfqueue.Nfqueue
	cancel context.CancelFunc
	// raw sends resets, because some kernels let no user namespace alter a queued packet. It is -1 without CAP_NET_RAW.
	raw int

	mu        sync.Mutex
	holds     []*replyHold
	listening []uint16
	// ended are the latest connections that holds have taken. Their peers send the lost reply again, which is no new one.
	ended []flow
	// replied has the time of the last reply that the queue has seen from each address. A reset leaves no socket to show it.
	replied map[netip.AddrPort]time.Time
}

type replyHold struct {
	replyRequest
	skipped map[netip.Addr]int

	// These are set when the hold begins.
	flow   flow
	at     time.Time
	bytes  int
	packet uint32 // its ID in the queue
	reset  []byte // replaces the packet; nil once it has
}

// holdReply answers a request. It has a chain of its own, so that a link's condition applies too.
func (l *links) holdReply(request replyRequest) (_ *lostReply, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.undone:
		return nil, errors.New("the agent is shutting down")
	case l.queue == nil:
		return nil, errors.New(l.lacks[cluster.DelayFault])
	case l.replies == nil:
		if l.replies, err = openReplyQueue(l.fail); err != nil {
			return nil, err
		}
	}
	if request.Recent {
		return l.replies.recent(request), nil
	}
	lost, peers := l.replies.update(request)
	if len(request.Peers) == 0 && !request.Release {
		return lost, nil
	}
	rules := xslices.Map(peers, func(peer netip.Addr) rule {
		return slices.Concat(fromPeer(peer), protocol(expr.CmpOpEq, tcp), l.queue(replyQueueNumber))
	})
	l.touched = true
	return lost, l.nft.transact(func(conn *nftables.Conn) {
		replaceChain(conn, tableName, "replies", nftables.ChainHookInput, exceptOwnResets(rules))
	})
}

// exceptOwnResets exempts a replyQueue's resets from the rules. If one were queued or dropped, a retransmission of the
// reply could reach the caller first.
func exceptOwnResets(rules []rule) []rule {
	if len(rules) == 0 {
		return nil
	}
	return slices.Insert(rules, 0, slices.Concat(hasMark(resetMark), verdict(expr.VerdictAccept)))
}

// openResetSocket returns a raw socket whose packets have resetMark, or -1 if that is not permitted.
func openResetSocket() int {
	raw, err := unix.Socket(unix.AF_INET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.IPPROTO_RAW)
	if err != nil {
		return -1
	}
	_ = unix.SetsockoptInt(raw, unix.SOL_SOCKET, unix.SO_MARK, resetMark) // It needs no more privilege than the queue.
	return raw
}

func openReplyQueue(fail func(error)) (*replyQueue, error) {
	nf, err := nfqueue.Open(&nfqueue.Config{
		NfQueue: replyQueueNumber, AfFamily: unix.AF_INET, Copymode: nfqueue.NfQnlCopyPacket,
		MaxPacketLen: math.MaxUint16, MaxQueueLen: maxHeld, Flags: nfqueue.NfQaCfgFlagFailOpen,
	})
	if err != nil {
		return nil, fmt.Errorf("nfqueue: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	q := &replyQueue{nf: nf, cancel: cancel, raw: openResetSocket(), replied: map[netip.AddrPort]time.Time{}}
	err = errors.Join(nf.SetOption(netlink.NoENOBUFS, true), nf.Con.SetReadBuffer(receiveBuffer))
	if err == nil {
		err = nf.RegisterWithErrorFunc(ctx, q.arrive, afterQueueError(ctx, fail))
	}
	if err != nil {
		q.close()
		return nil, fmt.Errorf("nfqueue: %w", err)
	}
	return q, nil
}

// close does nothing if q is nil.
func (q *replyQueue) close() {
	if q != nil {
		q.cancel()
		_ = q.nf.Close()      // The kernel drops what is still queued.
		_ = unix.Close(q.raw) // It may not be open.
	}
}

// update applies a request, and returns the reply that its hold has taken and the peers of all holds.
func (q *replyQueue) update(request replyRequest) (lost *lostReply, peers []netip.Addr) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(request.Peers) > 0 {
		q.listening = listeningPorts()
		q.holds = append(q.holds, &replyHold{replyRequest: request, skipped: map[netip.Addr]int{}})
	}
	if i := slices.IndexFunc(q.holds, func(h *replyHold) bool { return h.Hold == request.Hold }); i >= 0 {
		h := q.holds[i]
		if peer := h.flow.peer.Addr(); peer.IsValid() {
			lost = &lostReply{Peer: peer, Bytes: h.bytes, Skipped: h.skipped[peer], Ago: time.Since(h.at)}
		}
		if request.Release {
			q.sendReset(h)
			q.holds = slices.Delete(q.holds, i, i+1)
		}
	}
	return lost, xslices.Distinct(xslices.FlatMap(q.holds, func(h *replyHold) []netip.Addr { return h.Peers }))
}

// recent returns the peer of a recent reply that the request covers, or nil.
func (q *replyQueue) recent(request replyRequest) *lostReply {
	servers := q.recentlySeen()
	if !slices.ContainsFunc(servers, request.covers) {
		servers = recentServers() // which is slow on a machine with many connections
	}
	if i := slices.IndexFunc(servers, request.covers); i >= 0 {
		return &lostReply{Peer: servers[i].Addr()}
	}
	return nil
}

// recentlySeen returns the addresses whose replies have recently passed the queue.
func (q *replyQueue) recentlySeen() (servers []netip.AddrPort) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for server, at := range q.replied {
		if time.Since(at) < sites.Recently {
			servers = append(servers, server)
		}
	}
	return servers
}

// sendReset ends the hold's connection, if it has one. The error of a verdict means that the queue is gone, which its
// reader reports.
func (q *replyQueue) sendReset(h *replyHold) {
	if h.reset == nil {
		return
	}
	const destination = 16 // the offset in an IPv4 header
	if unix.Sendto(q.raw, h.reset, 0, &unix.SockaddrInet4{Addr: [4]byte(h.reset[destination:])}) == nil {
		_ = q.nf.SetVerdict(h.packet, nfqueue.NfDrop)
	} else {
		_ = q.nf.SetVerdictWithOption(h.packet, nfqueue.NfAccept, nfqueue.WithAlteredPacket(h.reset))
	}
	h.reset = nil
}

func (q *replyQueue) arrive(news nfqueue.Attribute) int {
	if news.PacketID == nil || news.Payload == nil {
		return 0
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	f, size, ok := parseSegment(*news.Payload)
	verdict := nfqueue.NfAccept
	switch {
	case !ok:
	case slices.ContainsFunc(q.holds, func(h *replyHold) bool { return h.reset != nil && h.flow == f }):
		verdict = nfqueue.NfDrop
	case size > 0 && !slices.Contains(q.listening, f.port):
		q.replied[f.peer] = time.Now()
		if h := q.match(f); h != nil {
			h.flow, h.at, h.bytes, h.packet, h.reset = f, time.Now(), size, *news.PacketID, asReset(*news.Payload)
			q.ended = append(q.ended[max(0, len(q.ended)-maxEnded+1):], f)
			if h.Cut {
				q.sendReset(h)
			}
			return 0
		}
	}
	_ = q.nf.SetVerdict(*news.PacketID, verdict) // See sendReset.
	return 0
}

// match counts a reply, and returns the hold that begins with it, or nil. A connection that a hold has taken sends none.
func (q *replyQueue) match(f flow) *replyHold {
	if slices.Contains(q.ended, f) {
		return nil
	}
	for _, h := range q.holds {
		switch peer := f.peer.Addr(); {
		case !h.at.IsZero() || !h.covers(f.peer):
		case h.Skip > 0:
			h.Skip--
			h.skipped[peer]++
		default:
			return h
		}
	}
	return nil
}
