package agent

import (
	"maps"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

func TestPacketCounters(t *testing.T) {
	w := newWorld(t, cluster.CutFault)
	node, peer := w.udp(t)
	other := w.udpFrom(t, peerAddrs[1], node)
	do := func(request Request) Response {
		t.Helper()
		response, err := w.client.Do(t.Context(), request)
		if err != nil {
			t.Fatal(err)
		}
		return response
	}
	send := func(from *net.UDPConn, arrives bool) {
		t.Helper()
		_, err := from.Write([]byte{0})
		if err == nil && arrives {
			node.SetReadDeadline(time.Now().Add(time.Minute))
			_, err = node.Read(make([]byte, 1))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	read := Request{Activity: &ActivityRequest{Peers: peerAddrs[:2]}}
	do(read)
	send(peer, true)
	do(Request{Links: &LinksRequest{Peers: peerAddrs[:1], Condition: cluster.Condition{Cut: cluster.Silent}}})
	send(peer, false)
	send(peer, false)
	send(other, true)
	do(Request{Links: &LinksRequest{Peers: peerAddrs[:1]}})
	send(peer, true)
	want := map[netip.Addr]worlds.Usage{peerAddrs[0]: {Total: 4, Faulted: 2}, peerAddrs[1]: {Total: 1}}
	if got := do(read).Activity.Packets; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
