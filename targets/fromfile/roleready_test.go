package fromfile

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// In a seededCluster, only the first node has started.
type seededCluster struct {
	cluster.Cluster
	seed string
}

func (seededCluster) Nodes() []cluster.Node { return cluster.Names(3) }

func (seededCluster) Role(node cluster.Node) string {
	return map[bool]string{true: "seed", false: "joiner"}[node == "n1"]
}

func (c seededCluster) Address(node cluster.Node) string { return c.ClientAddress(node, "") }

func (c seededCluster) ClientAddress(node cluster.Node, _ string) string {
	return map[bool]string{true: c.seed, false: "127.0.0.1:1"}[node == "n1"]
}

func (seededCluster) Dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

func TestRoleReady(t *testing.T) {
	var leads atomic.Bool
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/leader" || !leads.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	target, err := Target(writeGoFile(t, "go: .\nroles: [{name: seed, count: 1, ready: {http: GET /leader}}, {name: joiner}]"))
	if err != nil {
		t.Fatal(err)
	}
	c := seededCluster{seed: server.Listener.Addr().String()}
	if err := target.Roles[0].Ready(t.Context(), c); err == nil || !strings.Contains(err.Error(), "ready: n1") {
		t.Errorf("before the election: %v", err)
	}
	leads.Store(true)
	if err := target.Roles[0].Ready(t.Context(), c); err != nil || target.Roles[1].Ready != nil {
		t.Errorf("after the election: %v", err)
	}
}
