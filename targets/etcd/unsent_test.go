package etcd

import (
	"context"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// oneMember is a cluster of which only the address is known.
type oneMember struct {
	cluster.Cluster
	address string
}

func (m oneMember) Address(cluster.Node) string { return m.address }

func TestOnlyAnUnsentWriteIsDefinite(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	// The member crashes when it has got a request.
	var server *grpc.Server
	server = grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, stream grpc.ServerStream) error {
		go server.Stop()
		<-stream.Context().Done()
		return nil
	}))
	go func() { _ = server.Serve(listener) }() // It ends with Stop.
	defer server.Stop()
	opened, err := Options{}.open(t.Context(), oneMember{address: listener.Addr().String()}, "n1")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = opened.Close() }() // It has no connection left.
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for i, definite := range []bool{false, true} {
		err := opened.(*client).Write(ctx, "k", 1)
		if err == nil || harness.IsDefinite(err) != definite || ctx.Err() != nil {
			t.Errorf("write %d: got the error %v, want definite: %t", i+1, err, definite)
		}
	}
}
