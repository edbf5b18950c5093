package sim

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A stormBound defines a message storm: an exchange between two nodes that does not end. Computation
// takes no virtual time, so nothing slows a storm down, and the trial would never finish. Each field
// rules out some correct behavior.
type stormBound struct {
	unit string
	// The nodes must exceed perSecond of virtual time without a break, plus perRequest for each client
	// packet in that time. That rules out heartbeats, gossip, and the work that a request causes.
	perSecond, perRequest int64
	// At that rate they must exchange total, plus perEarlierRequest for each client packet of the whole
	// trial. That rules out bursts, and a transfer of the state that the clients have built.
	total, perEarlierRequest int64
	// Each node must send at least one part in share, which rules out a large snapshot. An exchange of
	// oneWayTotal, if that is not zero, is a storm regardless.
	share, oneWayTotal int64
}

// stormBounds are for storms of small writes, and for storms of large or batched messages.
var stormBounds = [...]stormBound{
	{unit: "packets", perSecond: 1e6, total: 2e6, perEarlierRequest: 100, share: 10},
	{unit: "bytes", perSecond: 200e6, perRequest: 256 << 10, total: 1 << 30, perEarlierRequest: 16 << 10, share: 100, oneWayTotal: 4 << 30},
}

// stormBlock is the number of packets over which rates are measured.
const stormBlock = 50_000

// A stormDetector watches the links of a network.
type stormDetector struct {
	report        func(nodes []cluster.Node, description string) // may be nil
	clientPackets atomic.Int64
	// found is set by the first storm. From then on, no packet between nodes arrives.
	found atomic.Bool
}

// An exchange measures the traffic between two nodes.
type exchange struct {
	detector *stormDetector
	nodes    [2]cluster.Node

	mu            sync.Mutex
	block         [len(stormBounds)]traffic // the current one
	blockBegan    moment
	clientPackets int64                     // when the block began
	streaks       [len(stormBounds)]traffic // the preceding blocks that exceeded the rate
	streakLengths [len(stormBounds)]time.Duration
}

// traffic is what each of two nodes has sent.
type traffic [2]int64

func (t traffic) sum() int64 { return t[0] + t[1] }

// watchForStorms gives each pair of nodes an exchange.
func (n *network) watchForStorms(nodes []cluster.Node, report func([]cluster.Node, string)) {
	n.storms.report = report
	for i, a := range nodes {
		n.meterClients(n.links[cluster.Link{From: cluster.Clients, To: a}])
		n.meterClients(n.links[cluster.Link{From: a, To: cluster.Clients}])
		for _, b := range nodes[i+1:] {
			e := &exchange{detector: &n.storms, nodes: [2]cluster.Node{a, b}, blockBegan: now()}
			there, back := n.way(a, b), n.way(b, a)
			there.exchange, back.exchange, back.sender = e, e, 1
		}
	}
}

// meterClients makes a link, which may be nil, count its packets as client traffic.
func (n *network) meterClients(l *link) {
	if l != nil {
		l.clientPackets = &n.storms.clientPackets
	}
}

// count records a packet from the node with the given index.
func (e *exchange) count(sender, size int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.block[0][sender]++
	e.block[1][sender] += int64(size)
	if e.block[0].sum() == stormBlock {
		e.endBlock()
	}
}

// endBlock adds the current block to the streaks, or ends them. The caller holds mu.
func (e *exchange) endBlock() {
	at, clientPackets := now(), e.detector.clientPackets.Load()
	took := time.Duration(at - e.blockBegan)
	for i, bound := range stormBounds {
		block, streak, length := e.block[i], &e.streaks[i], &e.streakLengths[i]
		if block.sum() <= int64(float64(bound.perSecond)*took.Seconds())+bound.perRequest*(clientPackets-e.clientPackets) {
			*streak, *length = traffic{}, 0
			continue
		}
		*streak, *length = traffic{streak[0] + block[0], streak[1] + block[1]}, *length+took
		if bound.exceeded(*streak, clientPackets) && e.detector.found.CompareAndSwap(false, true) && e.detector.report != nil {
			e.detector.report(e.nodes[:], fmt.Sprintf("%s sent %d %s and %s sent %d within %v",
				e.nodes[0], streak[0], bound.unit, e.nodes[1], streak[1], length.Round(time.Microsecond)))
		}
	}
	e.block, e.blockBegan, e.clientPackets = [len(stormBounds)]traffic{}, at, clientPackets
}

// exceeded reports whether a streak of traffic above the bound's rate is a storm.
func (b stormBound) exceeded(streak traffic, clientPackets int64) bool {
	unexplained := streak.sum() - b.perEarlierRequest*clientPackets
	mutual := min(streak[0], streak[1]) >= streak.sum()/b.share
	return mutual && unexplained >= b.total || b.oneWayTotal > 0 && unexplained >= b.oneWayTotal
}

// cut reports whether packets no longer arrive. The exchange may be nil.
func (e *exchange) cut() bool { return e != nil && e.detector.found.Load() }
