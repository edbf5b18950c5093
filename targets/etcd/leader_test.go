package etcd

import (
	"context"
	"net"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A slowMember reports that it leads, after a delay.
type slowMember struct {
	etcdserverpb.MaintenanceServer
	delay time.Duration
}

func (m slowMember) Status(ctx context.Context, _ *etcdserverpb.StatusRequest) (*etcdserverpb.StatusResponse, error) {
	concurrently.Sleep(ctx, m.delay)
	return &etcdserverpb.StatusResponse{Header: &etcdserverpb.ResponseHeader{MemberId: 1}, Leader: 1}, ctx.Err()
}

type addressedCluster struct {
	cluster.Cluster
	addresses map[cluster.Node]string
}

func (c addressedCluster) Nodes() []cluster.Node            { return cluster.Names(len(c.addresses)) }
func (c addressedCluster) Address(node cluster.Node) string { return c.addresses[node] }

// The query waits for a slow leader if its caller has time, and then no longer for a member that hangs.
func TestSlowLeaderIsFound(t *testing.T) {
	testtier.RealTime(t, "waits for a slow server")
	t.Parallel()
	c := addressedCluster{addresses: map[cluster.Node]string{}}
	for node, delay := range map[cluster.Node]time.Duration{"n1": time.Hour, "n2": statusBudget * 3 / 2} {
		listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		server := grpc.NewServer()
		etcdserverpb.RegisterMaintenanceServer(server, slowMember{delay: delay})
		go func() { _ = server.Serve(listener) }()
		t.Cleanup(server.Stop)
		c.addresses[node] = listener.Addr().String()
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	if node, err := leader(ctx, c); node != "n2" || err != nil {
		t.Errorf("got %q, %v; want n2", node, err)
	}
}
