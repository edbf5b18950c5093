package tcpprobe

import (
	"errors"
	"net"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/localport"
)

func TestProbe(t *testing.T) {
	address, reservation, err := localport.Reserve()
	if err != nil {
		t.Fatal(err)
	}
	defer reservation.Close()
	if err := Probe(t.Context(), net.Dialer{}, "tcp4", address); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Fatalf("a closed port gave %v, want a refusal", err)
	}

	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp4", address)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	const probes = 20
	for range probes {
		if err := Probe(t.Context(), net.Dialer{}, "tcp4", address); err != nil {
			t.Fatalf("an open port gave %v", err)
		}
	}
	if seen := pending(t, listener); seen > probes/2 { // A stall may let one through.
		t.Errorf("the server accepted %d of %d probes", seen, probes)
	}
}

// pending counts the connections that wait in the listener's queue.
func pending(t *testing.T, listener net.Listener) int {
	t.Helper()
	last, err := new(net.Dialer).DialContext(t.Context(), "tcp4", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer last.Close()
	for count := 0; ; count++ {
		conn, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
		if conn.RemoteAddr().String() == last.LocalAddr().String() {
			return count
		}
	}
}
