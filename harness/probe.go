package harness

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/probing"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// NodeState is what a [Probe] reports about one node.
type NodeState = history.NodeState

// A Probe reads the state of one replica. The trial checks, as far as the reported fields allow,
// that
//
//   - equal applied indices have equal hashes, on all nodes and at all times;
//   - a node's term never decreases;
//   - no two nodes lead in the same term;
//   - after the final operations, every running member applies what any other has applied.
//     A node may take any time as long as it makes progress within each recovery timeout.
//
// The verdict is unknown if a running member's probe does not answer at the end.
type Probe struct {
	// Read returns the node's own state, without asking other nodes. It is called concurrently
	// for different nodes, also during faults, when errors are expected. Network faults do not
	// affect the Cluster's addresses. If Read is nil, the target has no probe.
	Read func(context.Context, cluster.Cluster, cluster.Node) (NodeState, error)
	// Interval is the time between samples; the default is 500 ms. A node is also sampled
	// right after each restart.
	Interval time.Duration
	// DurableTerm promises that a node reports a term only after syncing it to disk. The term
	// must then not decrease over a restart either, unless a fault damaged or wiped the node's files.
	// Without it, that holds only for a term in which the node led or acknowledged an update; see Target.VolatileTerm.
	DurableTerm bool
	// MaxLag is how many entries a replica of an idle cluster may stay behind. Set it if
	// followers learn of a commit only with a later write.
	MaxLag uint64
}

const defaultProbeInterval = 500 * time.Millisecond

func (p Probe) validate() error {
	if p.Interval != 0 && p.Interval < time.Millisecond {
		return fmt.Errorf("trial: invalid probe interval %v (want at least 1ms)", p.Interval)
	}
	return nil
}

// sampler returns nil if the target has no probe. The caller sets the sampler's clock.
func (p Probe) sampler(members *membership.Cluster, g *guard.Guard, timeout time.Duration) *probing.Sampler {
	if p.Read == nil {
		return nil
	}
	read := func(ctx context.Context, node cluster.Node) (NodeState, error) { return p.Read(ctx, members, node) }
	return &probing.Sampler{
		Read: probing.Guarded(g, slices.Concat(members.Nodes(), members.Spares()), timeout, read), Running: members.Running,
		Interval: cmp.Or(p.Interval, defaultProbeInterval),
	}
}
