package harness

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
)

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
