package runenv

import "context"

type clientKey struct{}

// MarkClient returns a context for Cluster.Dial that marks the connection as a client's, so that
// a world can send it over the client links even if its address does not identify it.
func MarkClient(ctx context.Context) context.Context {
	return context.WithValue(ctx, clientKey{}, true)
}

// IsClient reports whether ctx comes from MarkClient.
func IsClient(ctx context.Context) bool { return ctx.Value(clientKey{}) != nil }
