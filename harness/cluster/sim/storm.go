package sim

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A message storm is an exchange between two nodes that does not end. Computation takes no virtual
// time, so nothing slows it down, and the trial would never finish. It is recognized by counting
// packets. All of these conditions must hold, and each rules out some correct behavior.
const (
	// stormRate is the number of packets per virtual second that the two nodes must exceed without a
	// break. Heartbeats, gossip and requests that wait for their replies are much slower.
	stormRate = 1_000_000
	// stormPackets is how many packets they must exchange at that rate, which rules out bursts.
	stormPackets = 2_000_000
	// perClientPacket is added to stormPackets for each packet that any client has sent or received in
	// the trial. That rules out a high load, and the transfer of the state that such a load has built.
	perClientPacket = 100
	// Each node must send at least one in stormShare of the packets, which rules out a snapshot in
	// small writes.
	stormShare = 10
	// stormBlock is the number of packets over which the rate is measured.
	stormBlock = 50_000
)

// A stormDetector watches the links of a network.
type stormDetector struct {
	report        func(nodes []cluster.Node, description string) // may be nil
	clientPackets atomic.Int64
	// found is set by the first storm. From then on, no packet between nodes arrives.
	found atomic.Bool
}

// An exchange counts the packets between two nodes.
type exchange struct {
	detector *stormDetector
	nodes    [2]cluster.Node

	mu         sync.Mutex
	sent       [2]int64 // by each node, since began
	began      moment   // the end of the last block that was slower than stormRate
	blockBegan moment
}

// watchForStorms gives each pair of nodes an exchange.
func (n *network) watchForStorms(nodes []cluster.Node, report func([]cluster.Node, string)) {
	n.storms.report = report
	for i, a := range nodes {
		n.meterClients(n.links[cluster.Link{From: cluster.Clients, To: a}])
		n.meterClients(n.links[cluster.Link{From: a, To: cluster.Clients}])
		for _, b := range nodes[i+1:] {
			e := &exchange{detector: &n.storms, nodes: [2]cluster.Node{a, b}, began: now(), blockBegan: now()}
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
func (e *exchange) count(sender int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.sent[sender]++
	total := e.sent[0] + e.sent[1]
	if total%stormBlock != 0 {
		return
	}
	at := now()
	fast := time.Duration(at-e.blockBegan) < stormBlock*time.Second/stormRate
	e.blockBegan = at
	if fast && total < stormPackets+perClientPacket*e.detector.clientPackets.Load() {
		return
	}
	mutual := min(e.sent[0], e.sent[1]) >= total/stormShare
	if fast && mutual && e.detector.found.CompareAndSwap(false, true) && e.detector.report != nil {
		took := time.Duration(at - e.began).Round(time.Microsecond)
		e.detector.report(e.nodes[:], fmt.Sprintf("%s sent %d packets and %s sent %d within %v", e.nodes[0], e.sent[0], e.nodes[1], e.sent[1], took))
	}
	e.sent, e.began = [2]int64{}, at
}

// cut reports whether packets no longer arrive. The exchange may be nil.
func (e *exchange) cut() bool { return e != nil && e.detector.found.Load() }
