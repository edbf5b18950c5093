package listening

import (
	"context"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A peerlessCluster refuses connections to the port "raft".
type peerlessCluster struct{ cluster.Cluster }

func (peerlessCluster) Nodes() []cluster.Node                             { return cluster.Names(2) }
func (peerlessCluster) State(cluster.Node) cluster.State                  { return cluster.Running }
func (peerlessCluster) Address(node cluster.Node) string                  { return node }
func (peerlessCluster) PortAddress(node cluster.Node, port string) string { return node + ":" + port }

func (peerlessCluster) Dial(_ context.Context, address string) (net.Conn, error) {
	if strings.HasSuffix(address, ":raft") {
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}
	client, server := net.Pipe()
	go func() { _, _ = server.Write([]byte("+")) }()
	return client, nil
}

func TestClosedPort(t *testing.T) {
	advice := func(string) string { return "listen on all addresses" }
	if got := ClosedAdvice(t.Context(), peerlessCluster{}, []string{"admin", "raft"}, advice); !strings.Contains(got, "raft port, such as n1:raft") {
		t.Errorf("got %q", got)
	}
	if got := ClosedAdvice(t.Context(), peerlessCluster{}, []string{"admin"}, advice); got != "" {
		t.Errorf("all ports are open, but got %q", got)
	}
}
