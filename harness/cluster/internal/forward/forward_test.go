package forward

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

// An address follows a server that stops and starts listening within one run of its node.
func TestAddressFollowsTheListener(t *testing.T) {
	engine, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	go func() {
		for {
			conn, err := engine.Accept()
			if err != nil {
				return
			}
			conn.Close()
		}
	}()
	var listens atomic.Bool
	table := NewTable(proxy.NewNetwork())
	defer table.Close()
	direct, _, err := table.AddAll(cluster.Spec{Nodes: cluster.Names(1)}, func(node cluster.Node, _ string) Port {
		return Port{Node: node, Published: engine.Addr().String(), Refuses: func(context.Context) bool { return !listens.Load() }}
	})
	if err != nil {
		t.Fatal(err)
	}
	refused := func() bool {
		conn, err := table.Dial(t.Context(), direct.Of("n1", ""))
		if err == nil {
			io.Copy(io.Discard, conn)
			conn.Close()
		}
		return errors.Is(err, syscall.ECONNREFUSED)
	}
	table.Accept("n1")
	for range 3 {
		listens.Store(false)
		eventually.Holds(t, "the address refuses", refused)
		listens.Store(true)
		if refused() {
			t.Fatal("Dial is refused although the node listens")
		}
	}
	table.Refuse("n1")
	if !refused() {
		t.Error("Dial succeeds after Refuse")
	}
}
