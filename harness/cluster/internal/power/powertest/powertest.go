// Package powertest checks that a power loss is silent, in the same way in every world.
package powertest

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

const (
	// longWait bounds waits for what must happen, and shortWait those for what must not.
	longWait  = time.Minute
	shortWait = 100 * time.Millisecond
	// retransmission is long enough for TCP's first two retransmissions.
	retransmission = time.Second

	victim, peer = "n1", "n2"
)

// Spec describes the cluster that Run needs. The test binary must call Main.
func Spec(t *testing.T) cluster.Spec {
	return cluster.Spec{Nodes: cluster.Names(2), Program: Program, Logs: t.TempDir(), Faults: []cluster.Fault{cluster.CutFault, cluster.ClientFault}}
}

// Run starts the nodes of a cluster that was built from Spec, and tests it.
func Run(t *testing.T, c cluster.Cluster) {
	world{t, c}.start(peer)
	for _, test := range []struct {
		name string
		run  func(world)
	}{
		{"peers and clients see nothing", silence},
		{"unsent data is gone", unsentData},
		{"a partition outlasts the power loss", laterPartition},
		{"a kill is noticed", plainKill},
	} {
		t.Run(test.name, func(t *testing.T) {
			w := world{t, c}
			w.start(victim)
			w.expect(victim, "connect", "outbound", "ok")
			w.expect(peer, "connect", "inbound", "ok")
			test.run(w)
			w.must(c.Kill(t.Context(), victim))
		})
	}
}

var bothWays = []string{"outbound", "inbound"}

func silence(w world) {
	w.expect(peer, "connect", "used", "ok")
	w.cutPower()
	w.expect(peer, "send", "used", "ok")
	for _, name := range []string{"outbound", "inbound", "used"} {
		w.expect(peer, "receive", name, "timeout")
	}
	w.expect(peer, "connect", "new", "timeout")
	if _, err := w.ask(new(net.Dialer).DialContext, w.c.ClientAddress(victim, ""), "ping", "-", 0, shortWait); outcome(err) != "timeout" {
		w.t.Errorf("a client got %v, want a timeout", err)
	}

	w.start(victim)
	w.expect(peer, "receive", "used", "reset")
	w.expectHalfOpen()
}

// The power returns at once, before the dead node's sockets would retransmit.
func unsentData(w world) {
	w.partition(cluster.Silent)
	w.expect(victim, "connect", "new", "timeout")
	for _, name := range bothWays {
		w.expect(victim, "send", name, "ok")
		w.expectWithin(victim, "flood", name, shortWait, "ok")
	}
	w.cutPower()
	w.start(victim)
	w.partition(cluster.Whole)
	w.expectWithin(peer, "receive", "inbound", retransmission, "timeout")
	w.expectHalfOpen()
}

func laterPartition(w world) {
	w.cutPower()
	w.partition(cluster.Silent)
	w.partition(cluster.Whole)
	w.expect(peer, "connect", "new", "timeout")
	w.must(w.c.SetLinks(w.t.Context(), []cluster.Link{{From: peer, To: victim}}, cluster.Condition{Cut: cluster.Silent}))
	w.start(victim)
	w.expect(peer, "connect", "new", "timeout")
	w.expect(peer, "send", "inbound", "ok")
	w.expect(peer, "receive", "inbound", "timeout")
	w.partition(cluster.Whole)
	w.expect(peer, "receive", "inbound", "reset")
}

func plainKill(w world) {
	w.must(w.c.Kill(w.t.Context(), victim))
	for _, name := range bothWays {
		w.expect(peer, "receive", name, "eof")
	}
	w.expect(peer, "connect", "new", "refused", "reset") // a proxy accepts first
}

type world struct {
	t *testing.T
	c cluster.Cluster
}

// expectHalfOpen checks that old connections are reset only when they are used, and that new ones work.
func (w world) expectHalfOpen() {
	w.t.Helper()
	for _, name := range bothWays {
		w.expect(peer, "receive", name, "timeout")
		w.expect(peer, "send", name, "ok")
		w.expect(peer, "receive", name, "reset")
	}
	w.expect(peer, "connect", "new", "ok")
	w.expect(victim, "connect", "new", "ok")
}

func (w world) cutPower() {
	w.t.Helper()
	cutter, ok := cluster.As[interface {
		CutPower(context.Context, cluster.Node) error
	}](w.c)
	if !ok {
		w.t.Fatal("the cluster has no CutPower")
	}
	w.must(cutter.CutPower(w.t.Context(), victim))
	if state := w.c.State(victim); state != cluster.Down {
		w.t.Fatalf("the node is %s without power", state)
	}
}

func (w world) partition(cut cluster.Cut) {
	w.t.Helper()
	w.must(w.c.SetLinks(w.t.Context(), []cluster.Link{{From: victim, To: peer}, {From: peer, To: victim}}, cluster.Condition{Cut: cut}))
}

// start waits until clients reach the node.
func (w world) start(node cluster.Node) {
	w.t.Helper()
	w.must(w.c.Start(w.t.Context(), node))
	eventually.Holds(w.t, node+" serves", func() bool {
		_, err := w.ask(new(net.Dialer).DialContext, w.c.ClientAddress(node, ""), "ping", "-", 0, time.Second)
		return err == nil
	})
}

// expect has a node act on one of its connections, and checks that the outcome is one of want.
func (w world) expect(node cluster.Node, verb, name string, want ...string) {
	w.t.Helper()
	wait := longWait
	if want[0] == "timeout" {
		wait = shortWait
	}
	w.expectWithin(node, verb, name, wait, want...)
}

func (w world) expectWithin(node cluster.Node, verb, name string, wait time.Duration, want ...string) {
	w.t.Helper()
	dial := func(ctx context.Context, _, address string) (net.Conn, error) { return w.c.Dial(ctx, address) }
	if got, err := w.ask(dial, w.c.Address(node), verb, name, wait, wait+longWait); err != nil || !slices.Contains(want, got) {
		w.t.Errorf("%s: %s %s: got %q, %v; want %q", node, verb, name, got, err, want)
	}
}

type dialer func(ctx context.Context, network, address string) (net.Conn, error)

func (w world) ask(dial dialer, address, verb, name string, wait, timeout time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(w.t.Context(), timeout)
	defer cancel()
	conn, err := dial(ctx, "tcp4", address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	return exchange(conn, verb, name, wait, timeout)
}

func (w world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}
