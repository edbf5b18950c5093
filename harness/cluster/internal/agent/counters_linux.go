package agent

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// countChain has one counter per peer. It runs before the chain that injects faults, and is
// not rewritten when they change.
func countChain() *nftables.Chain {
	return &nftables.Chain{
		Name:     "count",
		Table:    ours(tableName),
		Type:     nftables.ChainTypeFilter,
		Hooknum:  nftables.ChainHookInput,
		Priority: nftables.ChainPriorityMangle,
	}
}

// counters are the packet counts of the links that lead to this node.
type counters struct {
	started bool
	peers   []netip.Addr                // in the order of their rules
	usage   map[netip.Addr]worlds.Usage // nil if packets cannot be counted
}

// usage returns the packets that arrived from each peer since the first call, or nil if the
// kernel cannot count them or the agent lacks the capability.
func (l *links) usage(peers []netip.Addr) map[netip.Addr]worlds.Usage {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.counters.started && !l.undone && len(peers) > 0 && l.lacks[cluster.CutFault] == "" {
		l.counters.started, l.touched = true, true
		if l.nft.installCounters(peers, nil) == nil {
			l.counters.peers, l.counters.usage = peers, map[netip.Addr]worlds.Usage{}
		}
	}
	l.updateCounters()
	return maps.Clone(l.counters.usage)
}

// updateCounters attributes the packets since the last update to the present conditions. It
// must be called before these change. The caller holds l.mu.
func (l *links) updateCounters() {
	if l.counters.usage == nil {
		return
	}
	totals, err := l.nft.readCounters()
	if err != nil || len(totals) != len(l.counters.peers) {
		l.counters.usage = nil // faults work without counters, and are reported as not observable
		return
	}
	for i, peer := range l.counters.peers {
		usage := l.counters.usage[peer]
		if l.isFaulty(peer) {
			usage.Faulted += totals[i] - usage.Total
		}
		usage.Total = totals[i]
		l.counters.usage[peer] = usage
	}
}

// moveCounter continues a peer's count at its new address. The caller holds l.mu.
func (l *links) moveCounter(m MoveRequest) {
	l.updateCounters()
	c := &l.counters
	i := slices.Index(c.peers, m.From)
	if i < 0 || c.usage == nil {
		return
	}
	c.peers[i], c.usage[m.To] = m.To, c.usage[m.From]
	delete(c.usage, m.From)
	if l.nft.installCounters(c.peers, c.usage) != nil {
		c.usage = nil
	}
}

// installCounters replaces the counters by new ones, which start at the given totals.
func (f *firewall) installCounters(peers []netip.Addr, start map[netip.Addr]worlds.Usage) error {
	return f.transact(func(conn *nftables.Conn) {
		chain := countChain()
		conn.AddTable(chain.Table)
		conn.AddChain(chain)
		conn.FlushChain(chain)
		for _, peer := range peers {
			conn.AddRule(&nftables.Rule{Table: chain.Table, Chain: chain, Exprs: slices.Concat(fromPeer(peer), rule{&expr.Counter{Packets: uint64(start[peer].Total)}})})
		}
	})
}

// readCounters returns the packet count of each rule of countChain.
func (f *firewall) readCounters() (packets []int64, err error) {
	var rules []*nftables.Rule
	var readErr error
	err = f.transact(func(conn *nftables.Conn) {
		chain := countChain()
		rules, readErr = conn.GetRules(chain.Table, chain)
	})
	if err := errors.Join(err, readErr); err != nil {
		f.close() // answers may be left unread
		return nil, fmt.Errorf("read packet counters: %w", err)
	}
	for _, r := range rules {
		for _, e := range r.Exprs {
			if counter, ok := e.(*expr.Counter); ok {
				packets = append(packets, int64(counter.Packets))
			}
		}
	}
	return packets, nil
}
