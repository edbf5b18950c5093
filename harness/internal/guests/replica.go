package guests

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// mostReplicaReads covers the keys of a default trial without deletes, and takes well under a failover in most systems.
const mostReplicaReads = 300

// ReadReplica reads the data through a node that any fault of a whole schedule may have damaged: first the deleted keys, and
// then the others, the latest first.
func (g *Guests) ReadReplica(ctx context.Context, node cluster.Node) {
	g.endPoll()
	g.mu.Lock()
	keys := g.usable()
	slices.Reverse(keys)
	deleted := xslices.Filter(keys, func(k *key) bool { return !k.exists })
	stored := xslices.Filter(keys, func(k *key) bool { return k.exists })
	chosen := names(slices.Concat(deleted, stored), mostReplicaReads)
	g.mu.Unlock()
	g.issue(ctx, node, g.reads(node, chosen))
}
