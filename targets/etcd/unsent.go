package etcd

import (
	"context"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
)

// An unsentError is that of a request that has reached no member. It does not wrap gRPC's error, so the library neither
// repeats the request nor replaces the error by that of its context.
type unsentError struct{ reason string }

func (e unsentError) Error() string { return "not sent: " + e.reason }

// failUnsent is a grpc.UnaryClientInterceptor. The library would wait for a member that is down until the request has timed
// out, and so leave its outcome unknown. gRPC names the peer of every request that has been given a stream.
func failUnsent(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	var reached peer.Peer
	options = append(slices.Clip(options), grpc.WaitForReady(false), grpc.Peer(&reached))
	err := invoke(ctx, method, request, reply, conn, options...)
	if err != nil && reached.Addr == nil {
		return unsentError{err.Error()}
	}
	return err
}
