package agent

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// call returns both ends of a connection that the node opened.
func (w *world) call(t *testing.T) (caller, server net.Conn) {
	t.Helper()
	var listener net.Listener
	w.peer.do(t, func() (err error) {
		listener, err = new(net.ListenConfig).Listen(t.Context(), "tcp4", peerAddr.String()+":0")
		return err
	})
	defer listener.Close()
	w.node.do(t, func() (err error) {
		caller, err = new(net.Dialer).DialContext(t.Context(), "tcp4", listener.Addr().String())
		return err
	})
	t.Cleanup(func() { caller.Close() })
	server, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Close() })
	return caller, server
}

func (w *world) askHold(t *testing.T, request replyRequest) *lostReply {
	t.Helper()
	request.Hold = 1
	response, err := w.client.Do(t.Context(), Request{Reply: &request})
	if err != nil {
		t.Fatal(err)
	}
	return response.Reply
}

func (w *world) signalAgent(t *testing.T, signal syscall.Signal) {
	t.Helper()
	if err := w.agent.Process.Signal(signal); err != nil {
		t.Fatal(err)
	}
}

func sendReply(t *testing.T, server net.Conn) {
	t.Helper()
	if _, err := server.Write([]byte("reply")); err != nil {
		t.Fatal(err)
	}
}

func wantReset(t *testing.T, caller net.Conn) {
	t.Helper()
	if err := caller.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if n, err := caller.Read(make([]byte, 16)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the caller read %d bytes and the error %v, want a reset", n, err)
	}
}

// On a busy machine, the server sends its reply again before the agent has seen the first copy.
func TestRetransmissionDoesNotOvertakeTheReset(t *testing.T) {
	testtier.RealTime(t, "sends traffic in real time")
	const twoRetransmissions = 700 * time.Millisecond
	w := newWorld(t, cluster.DelayFault)
	caller, server := w.call(t)
	w.askHold(t, replyRequest{Peers: peerAddrs, Cut: true})
	w.signalAgent(t, syscall.SIGSTOP)
	sendReply(t, server)
	time.Sleep(twoRetransmissions)
	w.signalAgent(t, syscall.SIGCONT)
	wantReset(t, caller)
}

func TestLinkDoesNotLoseTheReset(t *testing.T) {
	w := newWorld(t, cluster.CutFault, cluster.DelayFault)
	caller, server := w.call(t)
	w.askHold(t, replyRequest{Peers: peerAddrs})
	sendReply(t, server)
	for w.askHold(t, replyRequest{}) == nil {
		time.Sleep(replyPoll)
	}
	w.set(t, cluster.Condition{Cut: cluster.Silent})
	w.askHold(t, replyRequest{Release: true})
	w.set(t, cluster.Condition{})
	wantReset(t, caller)
}

func TestRecentReplies(t *testing.T) {
	testtier.RealTime(t, "sends traffic in real time")
	w := newWorld(t, cluster.DelayFault)
	hasRecent := func(ports map[netip.Addr]uint16) bool {
		return w.askHold(t, replyRequest{Peers: peerAddrs, Ports: ports, Recent: true}) != nil
	}
	if hasRecent(nil) {
		t.Error("a node without connections counts as a caller")
	}
	_, server := w.call(t)
	port := netip.MustParseAddrPort(server.LocalAddr().String()).Port()
	time.Sleep(sites.Recently + 100*time.Millisecond)
	if hasRecent(nil) {
		t.Error("an idle connection counts")
	}
	sendReply(t, server)
	if !hasRecent(map[netip.Addr]uint16{peerAddr: port}) {
		t.Error("a reply from the port does not count")
	}
	if hasRecent(map[netip.Addr]uint16{peerAddr: port + 1}) {
		t.Error("a reply from another port counts")
	}
}

func TestListeningPorts(t *testing.T) {
	port := func(address net.Addr) uint16 { return netip.MustParseAddrPort(address.String()).Port() }
	w := newWorld(t, cluster.DelayFault)
	w.call(t) // A connection's port does not count.
	var got, want []uint16
	w.node.do(t, func() error {
		for _, network := range []string{"tcp4", "tcp"} { // The second is an IPv6 socket, if the kernel has those.
			listener, err := new(net.ListenConfig).Listen(t.Context(), network, ":0")
			if err != nil {
				return err
			}
			defer listener.Close()
			want = append(want, port(listener.Addr()))
		}
		got = listeningPorts()
		return nil
	})
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		t.Errorf("got the ports %v, want %v", got, want)
	}
}
