// Package origin marks the connections of a workload's clients, so that a world can send them over
// the client links even if their address does not identify them.
package origin

import "context"

type clientKey struct{}

// Client returns a context for Cluster.Dial that marks the connection as a client's.
func Client(ctx context.Context) context.Context { return context.WithValue(ctx, clientKey{}, true) }

// IsClient reports whether ctx comes from Client.
func IsClient(ctx context.Context) bool { return ctx.Value(clientKey{}) != nil }
