package harness

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// A Client is used by one process at a time. It implements the interfaces of
// the workloads that it supports, such as workloads.RegisterClient. Close may be
// called while a call hangs, and should make it return.
type Client interface {
	Close() error
}

// A Connector is a [Client] that takes long to become usable, for example because it starts a
// program. The harness opens and connects one for each worker before the load begins, so that this
// time neither counts against the system nor competes with it.
type Connector interface {
	Client
	// Connect prepares the client for its first operation. Clients that replace it later in the run
	// are not connected first. After an error the harness closes the client, and the worker opens
	// another for its first operation.
	Connect(context.Context) error
}

// ServedBy reports which node is handling the current operation. A client that follows redirects
// should call it with the operation's context before it sends the request to another node. The last
// call wins. The harness uses the node to tell a new leader's acknowledgements from a deposed one's,
// and to place the operation on one side of a partition.
//
// In a comparison, clients cannot cross a partition. If the node is on the other side, ServedBy blocks until
// the partition heals or ctx ends.
//
// ServedBy does nothing if ctx does not belong to an operation, or if node is not a member of the
// cluster.
func ServedBy(ctx context.Context, node cluster.Node) { clientload.ServedBy(ctx, node) }

// ErrPrecondition is the error of an operation whose precondition did not hold:
// the system answered, and the answer was no. It is definite.
var ErrPrecondition = session.ErrPrecondition

// Definite marks an error of a client call as certain: the system did not do
// it and will not do it later. Any other error means that nobody knows.
//
// Certain are a connection refused before a byte was sent, a precondition that
// did not hold, and a rejection that the protocol defines as not applied. Not
// certain are time-outs, resets, unexpected ends and "leadership lost".
//
// A precondition that did not hold is an observation, too: a client that answers a
// compare-and-set with false says that another value was there, and the checker holds
// it to that. A client that does not know returns an error instead.
func Definite(err error) error { return session.Definite(err) }

// IsDefinite reports whether Definite marked err, or an error that it wraps.
func IsDefinite(err error) bool { return session.IsDefinite(err) }
